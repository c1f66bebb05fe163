package fv

import (
	"bytes"
	"strconv"
)

// Models that store rows get only the names of features, also from files and from other servers. So the converter
// passes on a feature's kind in its name. A column's key can contain anything, and therefore the end of the name decides.

// Kind says how the models that store rows scale a feature.
type Kind uint8

// The kinds of features.
const (
	Plain    Kind = iota // left as it is; an absent feature is 0
	Standard             // KEY@standard: centered and scaled; an absent feature is missing
	Word                 // KEY$word of the converter auto: weighted by its rarity
)

// wordMark and the length of the key follow a word whose name would otherwise be misread, as in "Cost ($)$low@Key8". No
// word contains it, because words have no capital letters.
const wordMark = "@Key"

// KindOf returns the kind of a feature, and for a word also its key.
func KindOf(name []byte) (k Kind, key []byte) {
	if _, key, marked := CutMark(name); marked {
		return Word, key
	}
	switch {
	case bytes.HasSuffix(name, []byte(standardSuffix)):
		return Standard, nil
	case bytes.HasSuffix(name, []byte("]@num")): // an element of a vector
		return Plain, nil
	}
	return KindByFirstDollar(name)
}

// KindByFirstDollar is like KindOf if the key has no $, and the word has no wordMark. It decides the layout of shared rows,
// and of those in files up to format 9.
func KindByFirstDollar(name []byte) (k Kind, key []byte) {
	key, text, isString := bytes.Cut(name, []byte("$"))
	switch {
	case !isString && bytes.HasSuffix(name, []byte(standardSuffix)):
		return Standard, nil
	case !isString || bytes.HasSuffix(key, []byte("@str")) || hasRule(text):
		return Plain, nil
	}
	return Word, key
}

// CutMark removes a word's suffix (wordMark and the key length), and returns the column's key too. Other names are unchanged.
func CutMark(name []byte) (unmarked, key []byte, marked bool) {
	withoutDigits := bytes.TrimRight(name, "0123456789")
	unmarked, marked = bytes.CutSuffix(withoutDigits, []byte(wordMark))
	if !marked {
		return name, nil, false
	}
	n, err := strconv.Atoi(string(name[len(withoutDigits):]))
	if err != nil || n >= len(unmarked) || unmarked[n] != '$' {
		return name, nil, false
	}
	return unmarked, unmarked[:n], true
}

// hasRule reports whether text contains @TYPE#WEIGHT/, as the features of string rules do.
func hasRule(text []byte) bool {
	_, text, _ = bytes.Cut(text, []byte("@"))
	_, text, _ = bytes.Cut(text, []byte("#"))
	return bytes.IndexByte(text, '/') >= 0
}

// addWord adds the feature of a column's word. marks says whether a model will read its kind from its name.
func (v *Vector) addWord(value float64, key, word []byte, marks bool) {
	n := v.Len()
	v.addToken(value, key, word, "")
	if !marks || v.Len() == n {
		return
	}
	if kind, found := KindOf(v.Key(n)); kind != Word || len(found) != len(key) {
		v.features = v.features[:n]
		v.addToken(value, key, word, wordMark+strconv.Itoa(len(key)))
	}
}
