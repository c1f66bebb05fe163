package recommender

import (
	"bytes"
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/jubatus/jubatus-go/internal/cell"
	"github.com/jubatus/jubatus-go/learner/engine/finite"
	"github.com/jubatus/jubatus-go/learner/features/fv"
	"github.com/jubatus/jubatus-go/learner/search/index/points"
	"github.com/jubatus/jubatus-go/rpc/datum"
)

// converter makes feature vectors of data, and data of vectors.
type converter interface {
	Convert(d *datum.Datum, v *fv.Vector) error
	ConvertUpdate(d *datum.Datum, v *fv.Vector) error
	Revert(v *fv.Vector, d *datum.Datum)
}

// items is the converter of the method "items". Each feature is an item, and its value the rating.
// The rating 0 removes an item. It stays among a row's original features, so that it takes
// precedence over older ratings when servers compare their copies.
type items struct{}

const (
	itemSuffix = points.ItemSuffix
	maxItems   = 1 << 17 // the most items in a datum
)

func itemName(feature string) string { return strings.TrimSuffix(feature, itemSuffix) }

// rating is an item in a datum.
type rating struct {
	item   []byte
	value  float64
	listed bool // whether the item is only named, without a value
}

// Convert implements converter. A number is the rating of the item that its key names. A string, or
// a number in a list, names an item with the rating 1.
func (items) Convert(d *datum.Datum, v *fv.Vector) error {
	v.Reset()
	n := len(d.Nums) + len(d.Strings)
	if n > maxItems {
		return fmt.Errorf("a datum has more than %d items: send them in several calls of update_row", maxItems)
	}
	if len(d.Binaries) > 0 {
		return fmt.Errorf("the value of %.100q is binary, but items are named by strings or numbers", d.Binaries[0].Key)
	}
	const fewItems, shortName = 4, 64 // inputs within these limits fit on the stack
	all := slices.Grow(make([]rating, 0, fewItems), n)
	lists := listsOf(d)
	for _, x := range d.Nums {
		if !finite.Ok(x.Value) {
			return finite.Check(fmt.Sprintf("the rating of %.100q", x.Key), x.Value)
		}
		if base := cell.Base(x.Key); base == len(x.Key) || !lists[string(x.Key[:base])] {
			all = append(all, rating{item: x.Key, value: x.Value})
		} else if max(x.Value, -x.Value) < 1e15 {
			all = append(all, rating{cell.AppendNumber(nil, x.Value), 1, true})
		} else {
			return fmt.Errorf("the item %.100q is a number that may have lost digits: send it as a string", x.Key)
		}
	}
	for _, s := range d.Strings {
		if len(s.Value) > 0 {
			all = append(all, rating{s.Value, 1, true})
		}
	}
	slices.SortFunc(all, compareRatings)
	name := make([]byte, 0, shortName)
	for i, r := range all {
		if i == 0 || !bytes.Equal(r.item, all[i-1].item) {
			name = append(append(name[:0], r.item...), itemSuffix...)
			v.Append(name, r.value)
		}
	}
	return v.Call.Steps(n)
}

// compareRatings orders ratings by item. Of an item's ratings, the one that counts, the highest explicit one, comes first.
func compareRatings(a, b rating) int {
	switch c := bytes.Compare(a.item, b.item); {
	case c != 0:
		return c
	case a.listed == b.listed:
		return cmp.Compare(b.value, a.value)
	case a.listed:
		return 1
	}
	return -1
}

// listsOf returns the keys of a datum's lists. A key such as "Part[2]" without a first element
// is the name of an item.
func listsOf(d *datum.Datum) (lists map[string]bool) {
	add := func(key []byte) {
		if bytes.HasSuffix(key, []byte("[0]")) {
			if lists == nil {
				lists = map[string]bool{}
			}
			lists[string(key[:cell.Base(key)])] = true
		}
	}
	for _, x := range d.Nums {
		add(x.Key)
	}
	for _, s := range d.Strings {
		add(s.Key)
	}
	return lists
}

// ConvertUpdate implements converter.
func (x items) ConvertUpdate(d *datum.Datum, v *fv.Vector) error { return x.Convert(d, v) }

// Revert implements converter. The items are in the order of their names.
func (items) Revert(v *fv.Vector, d *datum.Datum) {
	d.Reset()
	for i := range v.Len() {
		if v.Value(i) != 0 {
			d.AddNum(itemName(string(v.Key(i))), v.Value(i))
		}
	}
	slices.SortFunc(d.Nums, func(a, b datum.Num) int { return bytes.Compare(a.Key, b.Key) })
}
