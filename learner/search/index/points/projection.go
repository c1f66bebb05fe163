package points

import (
	"slices"

	"github.com/jubatus/jubatus-go/learner/features/fv"
)

// projection reduces rows to the columns of a query.
type projection struct {
	features *features
	keys     []uint32 // the keys of the query's words and vectors, in ascending order
	others   []uint32 // the query's features without a key, in ascending order
	// keepsPlain reports whether rows keep all their plain features, so that blocks need not be decoded.
	keepsPlain bool

	// Reusable memory.
	name    []byte
	row     vector
	exact   exact
	decoded point
}

// set selects the columns of a query, and returns how many values all rows have in them.
func (p *projection) set(t *features, query *fv.Vector) (values int) {
	p.features = t
	p.keys, p.others = p.keys[:0], p.others[:0]
	next := uint32(0)
	for i := range query.Len() {
		number, known := t.find(query.Key(i), next)
		next = number + 1
		switch {
		case !known:
			p.addKeyOf(query.Key(i))
		case t.list[number].keyed:
			p.keys = append(p.keys, t.list[number].key)
		default:
			p.others = append(p.others, number)
		}
	}
	p.keys, p.others = sortedSet(p.keys), sortedSet(p.others)

	plainValues := 0
	for _, key := range p.keys {
		values += t.byKey[key].all
		plainValues += t.byKey[key].plain
	}
	p.keepsPlain = plainValues == t.plain
	for _, number := range p.others {
		values += t.list[number].rows
	}
	return values
}

// setKey selects only the column with the given key.
func (p *projection) setKey(t *features, key uint32) {
	p.features = t
	p.keys, p.others = append(p.keys[:0], key), p.others[:0]
	p.keepsPlain = t.byKey[key].plain == t.plain
}

func (p *projection) isOneColumn() bool { return len(p.keys)+len(p.others) == 1 }

func sortedSet(list []uint32) []uint32 {
	slices.Sort(list)
	return slices.Compact(list)
}

// addKeyOf adds the column of a feature that no row has, such as a new word.
func (p *projection) addKeyOf(name []byte) {
	k, key := fv.KindOf(name)
	if k == plain {
		p.name = vectorKey(p.name, name)
		key = p.name
	}
	if number, ok := p.features.keys.Find(key); ok && key != nil {
		p.keys = append(p.keys, number)
	}
}

func (p *projection) keeps(number uint32) bool {
	list := p.others
	if f := &p.features.list[number]; f.keyed {
		list, number = p.keys, f.key
	}
	_, found := slices.BinarySearch(list, number)
	return found
}

// of returns a row without the other columns, which is valid until the next call, or nil if nothing remains.
func (p *projection) of(row *vector) *vector {
	plain, scaled := row.parts()
	p.row = vector{block: row.block, exact: &p.exact}
	if row.block.n > 0 && !p.keepsPlain {
		p.decoded.block = &row.block
		plain = p.decoded.plainList()
		p.row.block = block{}
	}

	p.exact.reset()
	p.addKept(plain)
	p.exact.plain = len(p.exact.features)
	p.addKept(scaled)
	if p.row.block.n+len(p.exact.features) == 0 {
		return nil
	}
	return &p.row
}

func (p *projection) addKept(l list) {
	for i, number := range l.features {
		if p.keeps(number) {
			p.exact.add(number, l.values[i])
		}
	}
}
