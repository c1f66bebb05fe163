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
	errWorkbook  = errors.New("the workbook is too large")
	errNoSheets  = errors.New("it has no sheets")
	errTruncated = errors.New("the workbook or archive is truncated or damaged; copy or save it again")
)

func notWorkbook(reason error) error {
	return fmt.Errorf("the file is no workbook of Excel (%w); extract archives first", reason)
}

// readWorkbook returns the decompressed content of the file source, which is a zip archive, unless it has more bytes than a
// limit. It extracts no part.
func readWorkbook(source, decompressed io.Reader, limit int) ([]byte, error) {
	tooLarge := fmt.Errorf("%w: it may have %d MB uncompressed here; save it as CSV", errWorkbook, limit>>20)
	if file, ok := source.(fs.File); ok {
		if info, err := file.Stat(); err == nil && info.Size() > int64(limit) {
			return nil, tooLarge
		}
	}

	content, err := io.ReadAll(io.LimitReader(decompressed, int64(limit)+1))
	if err != nil {
		return nil, fmt.Errorf("read: %w", err)
	}
	if len(content) > limit {
		return nil, tooLarge
	}

	archive, err := zip.NewReader(bytes.NewReader(content), int64(len(content)))
	switch {
	case errors.Is(err, zip.ErrFormat) && bytes.HasPrefix(content, []byte("PK")): // the directory of an archive is at its end
		return nil, errTruncated
	case err != nil || fitsExtracted(archive.File, limit): // excelize describes what else is wrong with a file
		return content, nil
	case !slices.ContainsFunc(archive.File, isContentTypes):
		return nil, notWorkbook(errNoSheets)
	}
	return nil, tooLarge
}

// fitsExtracted reports whether the parts of an archive together stay within a limit.
func fitsExtracted(parts []*zip.File, limit int) bool {
	room := uint64(limit)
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
