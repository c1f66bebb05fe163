package lshindex

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"slices"

	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/learner/kernels/numbering"
	"github.com/jubatus/jubatus-go/learner/search/index/mixrows"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// Pack appends
//
//	[common {id: row}, diff {id: row}, common {bucket: [row number…]}, the same
//	 of the diff, [shift…], tables, row numbers]
//
// where a row is [[bucket…], [bits, raw], norm], without buckets if it was
// removed.
func (x *Index) Pack(b []byte) []byte {
	b = mpack.AppendArrayHeader(b, 7)
	b = x.AppendCommon(b)
	b = x.AppendDiff(b)

	// Rows are numbered in the order in which they were added, followed by
	// removed rows.
	rows := make([]int, x.Len())
	for row := range rows {
		rows[row] = row
	}
	slices.SortFunc(rows, func(a, b int) int { return cmp.Compare(x.Serial(a), x.Serial(b)) })
	numbers := make([]uint32, len(rows))
	names := make([]string, len(rows))
	for number, row := range rows {
		numbers[row] = uint32(number)
		names[number] = string(x.ID(row))
	}
	l := x.layout()
	var members []member
	x.EachCommon(func(row int, id []byte, record []uint64) bool {
		number := uint32(len(names))
		if row >= 0 {
			number = numbers[row]
		} else {
			names = append(names, string(id))
		}
		members = appendMembers(members, l.buckets(record), number)
		return true
	})
	b = packMembers(b, members)
	members = members[:0]
	for row, record := range x.EachDiff {
		members = appendMembers(members, l.buckets(record), numbers[row])
	}
	b = packMembers(b, members)

	b = mpack.AppendArrayHeader(b, len(x.shift))
	for _, s := range x.shift {
		b = mpack.AppendFloat32(b, s)
	}
	b = mpack.AppendUint(b, uint64(x.options.Tables))
	return numbering.Pack(b, names)
}

// member is a row in a bucket.
type member struct {
	bucket uint64
	number uint32
}

func appendMembers(to []member, buckets []uint64, number uint32) []member {
	for _, bucket := range buckets {
		to = append(to, member{bucket, number})
	}
	return to
}

// packMembers appends {bucket: [row number…]}.
func packMembers(b []byte, members []member) []byte {
	slices.SortFunc(members, func(a, b member) int {
		if c := cmp.Compare(a.bucket, b.bucket); c != 0 {
			return c
		}
		return cmp.Compare(a.number, b.number)
	})
	n := 0
	for i, m := range members {
		if i == 0 || members[i-1].bucket != m.bucket {
			n++
		}
	}
	b = mpack.AppendMapHeader(b, n)
	for len(members) > 0 {
		n := 1
		for n < len(members) && members[n].bucket == members[0].bucket {
			n++
		}
		b = mpack.AppendUint(b, members[0].bucket)
		b = mpack.AppendArrayHeader(b, n)
		for _, m := range members[:n] {
			b = mpack.AppendUint(b, uint64(m.number))
		}
		members = members[n:]
	}
	return b
}

var (
	errShift  = errors.New("the model has another number of hash functions than this index")
	errNumber = errors.New("the model has another number of tables than this index")
)

// Unpack reads what Pack wrote, without changing the index, and returns a
// function that replaces the content, including the offsets of bins. It ignores
// the diff of a peer. It computes the members of buckets from the rows, because
// the model may list rows that no longer exist. Missing elements at the end are
// empty.
func (x *Index) Unpack(r *mpack.Reader, from engine.Source) (commit func(), err error) {
	c, shift, d := x.NewContent(), x.shift, mpack.Decode(r)
	readDiff := c.ReadDiff
	if from == engine.FromPeer {
		readDiff = (*mpack.Decoder).Skip
	}
	readShift := func(d *mpack.Decoder) {
		if shift = mpack.List(d, readFloat32); len(shift) != x.bits {
			d.Fail(errShift)
		}
	}
	readTables := func(d *mpack.Decoder) {
		if d.Uint64() != uint64(x.options.Tables) {
			d.Fail(errNumber)
		}
	}
	d.Fields(c.ReadCommon, readDiff, nil, nil, readShift, readTables, func(d *mpack.Decoder) { readOrder(d, c) })
	if err := d.Err(); err != nil {
		return nil, fmt.Errorf("unpacking hash tables: %w", err)
	}
	return func() {
		x.shift, x.formers = shift, formers{}
		x.Replace(c)
	}, nil
}

func readFloat32(d *mpack.Decoder) float32 { return float32(d.Float64()) }

// readOrder reads the numbers of rows, which are in the order in which rows
// were added. Rows without a number are treated as the last ones.
func readOrder(d *mpack.Decoder, c *mixrows.Content) {
	names, _ := numbering.Read(d)
	last := uint64(math.MaxUint32)
	c.SetSerials(func(id []byte) uint64 {
		if number, ok := names.Find(id); ok {
			return uint64(number) + 1
		}
		last++
		return last
	})
}
