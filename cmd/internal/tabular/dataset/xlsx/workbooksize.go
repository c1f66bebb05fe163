package xlsx

import (
	"archive/zip"
	"bytes"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"slices"
	"strings"
)

// maxWorkbook limits the size of a workbook, with and without compression. It is read into memory.
const maxWorkbook = 512 << 20

var (
	errWorkbook = fmt.Errorf("the workbook has more than %d MB uncompressed; save it as CSV", maxWorkbook>>20)
	errNoSheets = errors.New("it has no sheets")
)

func notWorkbook(reason error) error {
	return fmt.Errorf("the file is no workbook of Excel (%w); extract archives first", reason)
}

// readWorkbook returns the decompressed content of the file source, which is a zip archive, unless it is too large. It
// extracts no part.
func readWorkbook(source, decompressed io.Reader) ([]byte, error) {
	if file, ok := source.(fs.File); ok {
		if info, err := file.Stat(); err == nil && info.Size() > maxWorkbook {
			return nil, errWorkbook
		}
	}

	content, err := io.ReadAll(io.LimitReader(decompressed, maxWorkbook+1))
	if err != nil {
		return nil, fmt.Errorf("read: %w", err)
	}
	if len(content) > maxWorkbook {
		return nil, errWorkbook
	}

	archive, err := zip.NewReader(bytes.NewReader(content), int64(len(content)))
	if err != nil || fitsExtracted(archive.File) { // excelize describes what is wrong with an archive
		return content, nil
	}
	if !slices.ContainsFunc(archive.File, isContentTypes) {
		return nil, notWorkbook(errNoSheets)
	}
	return nil, errWorkbook
}

// fitsExtracted reports whether the parts of an archive together stay within maxWorkbook.
func fitsExtracted(parts []*zip.File) bool {
	room := uint64(maxWorkbook)
	for _, part := range parts {
		if part.UncompressedSize64 > room {
			return false
		}
		room -= part.UncompressedSize64
	}
	return true
}

// isContentTypes reports whether a part is [Content_Types].xml, which every workbook has.
func isContentTypes(part *zip.File) bool { return strings.EqualFold(part.Name, "[Content_Types].xml") }
