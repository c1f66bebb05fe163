package dataset

import (
	"bytes"
	"errors"
	"fmt"

	"github.com/jubatus/jubatus-go/cmd/internal/dataset/charset"
	"github.com/jubatus/jubatus-go/cmd/internal/dataset/rowdata"
)

// This file refuses files with zero bytes. These are valid UTF-8, but show that a file is binary or in UTF-16.

const utf16Advice = "For UTF-16 without a byte order mark, add --encoding utf-16le or utf-16be"

var (
	errBinary = errors.New("the file is not text; save spreadsheets as xlsx or CSV, and extract archives first. " + utf16Advice)
	errUTF16  = fmt.Errorf("%w: it has many zero bytes. %s. Other encodings are shift_jis and windows-1252, for example", charset.ErrInvalid, utf16Advice)
)

// checkZeros returns an error if the start of a file has too many zero bytes for a text. Some exports leave a few in their values.
func checkZeros(start []byte, format Format) error {
	zeros := bytes.Count(start, []byte{0})
	many := 20*zeros > len(start)
	scattered := zeros > 1 && !bytes.Contains(start, []byte{0, 0})
	firstLine, _, _ := bytes.Cut(start, []byte("\n"))
	switch {
	case many && scattered: // This is a text, so it must not be skipped like the binary files of a folder.
		return rowdata.AtLine(1, errUTF16)
	case many || hasZero(firstLine):
		return errBinary
	case format == Folders && zeros > 0: // Compressed formats, such as PDF, have only a few.
		return errBinary
	}
	return nil
}

func hasZero(text []byte) bool { return bytes.IndexByte(text, 0) >= 0 }
