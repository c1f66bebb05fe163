package rowtable

import (
	"github.com/jubatus/jubatus-go/learner/search/index/neighbors"
	"github.com/jubatus/jubatus-go/learner/search/index/points"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// vectorColumn is a column of feature vectors, of package neighbors or package points.
type vectorColumn interface {
	Len() int
	Remove(row int)
	Pack(b []byte) []byte
	Unpack(d *mpack.Decoder)
	writer() vectorWriter
	reader() vectorReader
}

// vectorWriter writes the vectors of one message.
type vectorWriter interface {
	Append(b []byte, row int) []byte
}

// vectorReader reads the vectors of one message, and stores the last one in a row.
type vectorReader interface {
	Read(d *mpack.Decoder)
	Set(row int)
}

type neighborsColumn struct{ *neighbors.Column }

func (c neighborsColumn) writer() vectorWriter { return c.Writer() }
func (c neighborsColumn) reader() vectorReader { return c.Reader() }

type pointsColumn struct{ *points.Column }

func (c pointsColumn) Len() int             { return c.Store().Len() }
func (c pointsColumn) Remove(row int)       { c.Store().Remove(row) }
func (c pointsColumn) Pack(b []byte) []byte { return c.Store().Pack(b) }

func (c pointsColumn) writer() vectorWriter {
	if c.Delegated() {
		return points.NewSubstituteWriter(c.Store())
	}
	return c.Writer()
}

func (c pointsColumn) reader() vectorReader {
	if c.Delegated() {
		return points.NewSubstituteReader(c.Store())
	}
	return c.Reader()
}

// newVectors returns an empty column of vectors.
func (c Column) newVectors() vectorColumn {
	if c.points {
		return pointsColumn{points.New(c.metric == neighbors.Cosine)}
	}
	return neighborsColumn{neighbors.NewColumn(c.metric)}
}

// newChecker returns a reader that only checks vectors.
func (c Column) newChecker() vectorReader {
	if c.points {
		return &points.Reader{}
	}
	return &neighbors.Reader{}
}
