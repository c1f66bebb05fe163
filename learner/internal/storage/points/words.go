package points

// WordKey returns the key of a feature that is a word of the converter auto.
func WordKey(feature []byte) (key []byte, ok bool) {
	k, key := kindOf(feature)
	return key, k == word && !Standardized(string(feature))
}
