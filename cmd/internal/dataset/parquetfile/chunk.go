package parquetfile

import (
	"errors"
	"io"

	"github.com/parquet-go/parquet-go"
)

// chunk reads the values that a column has in one row group of a Parquet file. It never holds a whole row, because a few
// bytes can encode a list that is far beyond the limit of columns. The zero value has no values.
type chunk struct {
	reader parquet.ColumnChunkValueReader // nil after the last value
	buffer []parquet.Value
	ahead  []parquet.Value // the part of buffer that has not been returned
}

// chunkBuffer is how many values of a column are read at once.
const chunkBuffer = 64

// open begins to read another chunk. All values of the previous chunk must have been read.
func (c *chunk) open(stored parquet.ColumnChunk) {
	c.reader = parquet.NewColumnChunkValueReader(stored)
	if c.buffer == nil {
		c.buffer = make([]parquet.Value, chunkBuffer)
	}
}

// fill reads further values if none is ahead. That invalidates the values that take has returned.
func (c *chunk) fill() error {
	if len(c.ahead) > 0 || c.reader == nil {
		return nil
	}

	n, err := c.reader.ReadValues(c.buffer)
	c.ahead = c.buffer[:n]
	if n > 0 {
		return nil
	}

	if errors.Is(err, io.EOF) {
		err = c.reader.Close()
		c.reader = nil
	}
	return err
}

// take returns the next values of the current row, or none at its end. If begin is set, it starts the next row. The values
// are valid until the next call.
func (c *chunk) take(begin bool) ([]parquet.Value, error) {
	if err := c.fill(); err != nil {
		return nil, err
	}

	n := 0
	if begin {
		n = min(1, len(c.ahead))
	}
	for n < len(c.ahead) && c.ahead[n].RepetitionLevel() > 0 {
		n++
	}

	values := c.ahead[:n]
	c.ahead = c.ahead[n:]
	return values, nil
}
