package parquetfile

import (
	"slices"

	"github.com/parquet-go/parquet-go"
	"github.com/parquet-go/parquet-go/format"

	"github.com/jubatus/jubatus-go/cmd/internal/dataset/rowdata"
)

// This file finds the lists of a Parquet file that are too long before any of their pages is decoded. Where the metadata
// prove nothing, checkedChunk examines the pages.

// exceedsColumns reports whether one of the rows in a chunk certainly has more than rowdata.MaxColumns columns.
func (l *leaf) exceedsColumns(stored parquet.ColumnChunk, meta *format.ColumnMetaData, rows int64) bool {
	hasStatistics := meta.Statistics.MaxValue != nil || meta.Statistics.Max != nil
	if !hasStatistics || rows <= 0 || !l.isPlainList() {
		return false
	}

	perRow := (meta.NumValues - meta.Statistics.NullCount) / rows
	return perRow > rowdata.MaxColumns && l.usesAllValues(stored, meta)
}

// isPlainList reports whether a leaf is a list that is read, and whose elements all get different names. The keys of a map
// and the indices of a sparse vector may repeat.
func (l *leaf) isPlainList() bool {
	inMap := slices.ContainsFunc(l.levels, func(l level) bool { return l.isMap })
	isList := len(l.levels) > 0 && !inMap && !l.vector
	return isList && l.convert != nil
}

// usesAllValues reports whether a chunk certainly has no value that is skipped like a null, such as NaN or binary data.
func (l *leaf) usesAllValues(stored parquet.ColumnChunk, meta *format.ColumnMetaData) bool {
	switch stored.Type().Kind() {
	case parquet.Boolean, parquet.Int32, parquet.Int64:
		return true
	}

	dictionary := completeDictionary(stored, meta)
	if dictionary == nil {
		return false
	}
	for i := range int32(dictionary.Len()) {
		if !l.convert.uses(dictionary.Index(i)) {
			return false
		}
	}
	return true
}

// completeDictionary returns the dictionary of a chunk if it has all values of the chunk, and otherwise nil.
func completeDictionary(stored parquet.ColumnChunk, meta *format.ColumnMetaData) parquet.Dictionary {
	hasOwnValues := func(pages format.PageEncodingStats) bool {
		//lint:ignore SA1019 files of earlier writers have this encoding
		hasIndexes := pages.Encoding == format.RLEDictionary || pages.Encoding == format.PlainDictionary
		return pages.PageType != format.DictionaryPage && !hasIndexes
	}
	if len(meta.EncodingStats) == 0 || slices.ContainsFunc(meta.EncodingStats, hasOwnValues) {
		return nil
	}

	pages := stored.Pages()
	defer pages.Close()
	inFile, ok := pages.(*parquet.FilePages)
	if !ok {
		return nil
	}

	dictionary, _ := inFile.ReadDictionary() // an error occurs again when the rows are read
	return dictionary
}
