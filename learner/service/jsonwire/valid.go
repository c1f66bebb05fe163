package jsonwire

// plainDepth is the nesting up to which plainlyValid checks a text.
const plainDepth = 64

// plainlyValid reports whether a text is certainly valid JSON. It is several times as fast as
// json.Valid, but returns false for deeply nested values.
func plainlyValid(text []byte) bool {
	end := endOfValue(text, skipBlanks(text, 0), plainDepth)
	return end >= 0 && skipBlanks(text, end) == len(text)
}

func skipBlanks(text []byte, i int) int {
	for uint(i) < uint(len(text)) && text[i] <= ' ' && (text[i] == ' ' || text[i] == '\n' || text[i] == '\t' || text[i] == '\r') {
		i++
	}
	return i
}

// at returns the byte at a position, or 0 at the end.
func at(text []byte, i int) byte {
	if uint(i) < uint(len(text)) {
		return text[i]
	}
	return 0
}

// endOfValue returns the position after the value that begins at i, or -1 if there is none.
func endOfValue(text []byte, i, depth int) int {
	switch at(text, i) {
	case '"':
		return endOfString(text, i)
	case '{', '[':
		if depth == 0 {
			return -1
		}
		return endOfContainer(text, i, depth-1)
	case 't':
		return endOfLiteral(text, i, "true")
	case 'f':
		return endOfLiteral(text, i, "false")
	case 'n':
		return endOfLiteral(text, i, "null")
	}
	return endOfNumber(text, i)
}

func endOfContainer(text []byte, i, depth int) int {
	closer := text[i] + 2 // '}' or ']'
	if i = skipBlanks(text, i+1); at(text, i) == closer {
		return i + 1
	}
	for {
		if closer == '}' {
			if i = endOfString(text, i); i < 0 {
				return -1
			}
			if i = skipBlanks(text, i); at(text, i) != ':' {
				return -1
			}
			i = skipBlanks(text, i+1)
		}
		if i = endOfValue(text, i, depth); i < 0 {
			return -1
		}
		if i = skipBlanks(text, i); at(text, i) == closer {
			return i + 1
		} else if at(text, i) != ',' {
			return -1
		}
		i = skipBlanks(text, i+1)
	}
}

func endOfString(text []byte, i int) int {
	if at(text, i) != '"' {
		return -1
	}
	for i++; i < len(text); i++ {
		switch b := text[i]; {
		case b == '"':
			return i + 1
		case b < ' ':
			return -1
		case b == '\\':
			if i = endOfEscape(text, i+1) - 1; i < 0 {
				return -1
			}
		}
	}
	return -1
}

// endOfEscape is like endOfValue for what follows a backslash.
func endOfEscape(text []byte, i int) int {
	switch at(text, i) {
	case '"', '\\', '/', 'b', 'f', 'n', 'r', 't':
		return i + 1
	case 'u':
		for j := i + 1; j <= i+4; j++ {
			if b := at(text, j); b-'0' > 9 && b|0x20-'a' > 5 {
				return -1
			}
		}
		return i + 5
	}
	return -1
}

func endOfLiteral(text []byte, i int, word string) int {
	if end := i + len(word); end <= len(text) && string(text[i:end]) == word {
		return end
	}
	return -1
}

func endOfNumber(text []byte, i int) int {
	if at(text, i) == '-' {
		i++
	}
	if at(text, i) == '0' {
		i++
	} else if i = endOfDigits(text, i); i < 0 {
		return -1
	}
	if at(text, i) == '.' {
		if i = endOfDigits(text, i+1); i < 0 {
			return -1
		}
	}
	if at(text, i)|0x20 != 'e' {
		return i
	}
	if i++; at(text, i) == '+' || at(text, i) == '-' {
		i++
	}
	return endOfDigits(text, i)
}

func endOfDigits(text []byte, start int) int {
	i := start
	for at(text, i)-'0' <= 9 {
		i++
	}
	if i == start {
		return -1
	}
	return i
}
