package cell

import (
	"bytes"
	"strings"
)

// Input methods for Japanese, Chinese and Korean type digits and signs as wide as their other characters. In a column of
// texts, such a value stays a text, so the functions of Notation do not read it.

// wideInNumbers are the full-width characters that a number can have.
const wideInNumbers = "０１２３４５６７８９＋－．，（）％"

// wideStart is the UTF-8 prefix of all characters in wideInNumbers.
const wideStart = "\xef\xbc"

// Narrow replaces full-width digits, signs, points and commas by those of ASCII. Currencies and units stay as they are.
func Narrow(text string) string {
	if len(text) > maxNumber || !strings.Contains(text, wideStart) {
		return text
	}
	return strings.Map(func(r rune) rune {
		if strings.ContainsRune(wideInNumbers, r) {
			return r - '０' + '0'
		}
		return r
	}, text)
}

// WideNumber returns the plain number that a text with full-width characters stands for.
func WideNumber(text []byte) (float64, bool) {
	if !mayBeWide(text) {
		return 0, false
	}
	return decimal(typography.Replace(Narrow(string(text))))
}

func mayBeWide(text []byte) bool {
	return len(text) <= maxNumber && bytes.Contains(text, []byte(wideStart))
}
