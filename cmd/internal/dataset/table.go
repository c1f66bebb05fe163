package dataset

import (
	"bufio"
	"bytes"
	"encoding/csv"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/jubatus/jubatus-go/internal/cell"
)

// openTable reads a table with separators.
func (d *Reader) openTable(text *bufio.Reader, start []byte, o Options) error {
	separator := '\t'
	if line, rest, _ := bytes.Cut(start, []byte("\n")); len(line) >= 5 && bytes.EqualFold(line[:4], []byte("sep=")) {
		// Excel's way to name the separator.
		if _, err := text.Discard(len(start) - len(rest)); err != nil {
			return err
		}
		separator = rune(line[4])
	} else if o.Format == CSV {
		separator = guessSeparator(start)
	}
	d.commas = separator == ','
	limit := &limited{Reader: text}
	table := newTable(limit, separator)
	read := func() ([]string, error) {
		limit.renew()
		record, err := table.Read()
		if err != nil && !errors.Is(err, io.EOF) && !errors.Is(err, errLong) {
			err = fmt.Errorf("read: %w", err)
		}
		return record, err
	}

	// The first rows show whether there are names.
	var ahead [][]string
	var failed error
	for size := 0; len(ahead) < 100 && size < 1<<20 && failed == nil; {
		var record []string
		if record, failed = read(); failed == nil {
			ahead = append(ahead, slices.Clone(record))
			for _, field := range record {
				size += len(field)
			}
		}
	}
	if len(ahead) > 0 && (o.Header == "yes" || o.Header == "" && (hasHeader(ahead) || isSubset(ahead[0], o.Names))) {
		d.named = true
		if err := d.name(ahead[0]); err != nil {
			return err
		}
		ahead = ahead[1:]
	}
	d.next = func() ([]Value, error) {
		if len(ahead) > 0 {
			record := ahead[0]
			ahead = ahead[1:]
			return d.values(record)
		}
		if failed != nil {
			return nil, failed
		}
		record, err := read()
		if err != nil {
			return nil, err
		}
		return d.values(record)
	}
	return nil
}

func newTable(r io.Reader, separator rune) *csv.Reader {
	table := csv.NewReader(r)
	table.Comma, table.LazyQuotes, table.FieldsPerRecord, table.ReuseRecord = separator, true, -1, true
	return table
}

// name names the columns. Names that are empty or occur twice get a number.
func (d *Reader) name(header []string) error {
	for _, name := range header {
		name = strings.TrimSpace(decode(name))
		if name == "" {
			name = fmt.Sprint("column", len(d.names)+1)
		}
		unique := name
		for d.has(unique) {
			d.repeated[name]++
			unique = fmt.Sprint(name, "_", d.repeated[name]+1)
		}
		if _, err := d.column(unique); err != nil {
			return err
		}
	}
	return nil
}

// values returns the values of a record. It may have fewer fields than others, or
// more.
func (d *Reader) values(record []string) ([]Value, error) {
	if len(record) > len(d.names) {
		if err := d.name(make([]string, len(record))[len(d.names):]); err != nil {
			return nil, err
		}
	}
	row := make([]Value, 0, len(record))
	for i, field := range record {
		if field = strings.TrimSpace(field); !cell.Missing(field) {
			row = append(row, Value{Text: decode(field), Column: int32(i)})
		}
	}
	return row, nil
}
