// Package excerpt shortens data that a server keeps for people to look at.
package excerpt

import (
	"unicode/utf8"

	"github.com/jubatus/jubatus-go/rpc/datum"
)

const (
	// MaxValues is the most values of each type in an excerpt.
	MaxValues = 64
	// MaxText is the most bytes of a key or a value in an excerpt.
	MaxText = 512
)

// Append appends the beginning of a datum.
func Append(b []byte, d *datum.Datum) []byte {
	short := datum.Datum{
		Strings: shortPairs(d.Strings),
		Nums:    d.Nums[:min(len(d.Nums), MaxValues)],
	}
	for _, p := range d.Binaries {
		if len(p.Key)+len(p.Value) <= MaxText { // the beginning of a picture is useless
			short.Binaries = append(short.Binaries, p)
		}
	}
	short.Binaries = short.Binaries[:min(len(short.Binaries), MaxValues)]
	for i, n := range short.Nums {
		if len(n.Key) > MaxText {
			short.Nums = short.Nums[:i]
			break
		}
	}
	return short.Append(b)
}

func shortPairs(pairs []datum.Pair) []datum.Pair {
	var short []datum.Pair
	for _, p := range pairs[:min(len(pairs), MaxValues)] {
		short = append(short, datum.Pair{Key: Clip(p.Key), Value: Clip(p.Value)})
	}
	return short
}

// Clip returns the beginning of a long text, cut at a character boundary.
func Clip[T string | []byte](text T) T {
	if len(text) <= MaxText {
		return text
	}
	end := MaxText
	for end > MaxText-utf8.UTFMax && !utf8.RuneStart(text[end]) {
		end--
	}
	return text[:end]
}
