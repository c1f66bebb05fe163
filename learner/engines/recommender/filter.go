package recommender

import "github.com/jubatus/jubatus-go/rpc/mpack"

// filter limits the items to recommend. The zero value admits all.
type filter struct {
	allows bool         // whether the listed items are the only ones to admit, or those to exclude
	n      int          // the number of items in names
	names  mpack.Reader // reads the listed items from the arguments of the call
}

// readFilter returns the reader of a list of items.
func readFilter(allows bool) func(r *mpack.Reader, c *call) error {
	return func(r *mpack.Reader, c *call) error {
		d := mpack.Decode(r)
		n := d.Array()
		c.filter = filter{allows, n, *r}
		for range n {
			d.Raw()
		}
		return d.Err()
	}
}

// features yields the feature names of the listed items. Each is valid until the next one.
func (f filter) features(yield func(name []byte) bool) {
	d := mpack.Decode(&f.names)
	var name []byte
	for range f.n {
		if name = append(append(name[:0], d.Raw()...), itemSuffix...); !yield(name) {
			return
		}
	}
}

// items is like features, for strings.
func (f filter) items(yield func(name string) bool) {
	for name := range f.features {
		if !yield(string(name)) {
			return
		}
	}
}
