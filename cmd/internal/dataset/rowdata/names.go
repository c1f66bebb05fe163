package rowdata

import (
	"fmt"
	"strings"
)

// Names numbers the columns of a file in the order in which they occur. The zero value has none.
type Names struct {
	all      []string
	ids      map[string]int32
	repeated map[string]int // how often AddUnique has found each name taken
	bytes    int            // the total length of the names
}

// All returns the name of each column.
func (n *Names) All() []string { return n.all }

// Len returns the number of columns.
func (n *Names) Len() int { return len(n.all) }

// Index returns the column with a name.
func (n *Names) Index(name string) (column int32, found bool) {
	column, found = n.ids[name]
	return column, found
}

// Add returns the column with a name, and adds it if it is new.
func (n *Names) Add(name string) (int32, error) {
	if id, ok := n.ids[name]; ok {
		return id, nil
	}
	if len(n.all) == MaxColumns || n.bytes+len(name) > maxNames {
		return 0, ErrColumns
	}

	if n.ids == nil {
		n.ids = map[string]int32{}
		n.repeated = map[string]int{}
	}
	id := int32(len(n.all))
	name = strings.Clone(name)
	n.ids[name] = id
	n.all = append(n.all, name)
	n.bytes += len(name)
	return id, nil
}

// AddUnique adds a column for each field of a header. Names that are empty or occur twice get a number.
func (n *Names) AddUnique(header []string) error {
	for _, name := range header {
		if name = strings.TrimSpace(name); name == "" {
			name = fmt.Sprint("column", len(n.all)+1)
		}

		unique := name
		for _, taken := n.ids[unique]; taken; _, taken = n.ids[unique] {
			n.repeated[name]++
			unique = fmt.Sprint(name, "_", n.repeated[name]+1)
		}
		if _, err := n.Add(unique); err != nil {
			return err
		}
	}
	return nil
}

// StartWithLabel makes the label of a sparse format the first column. Index and Add do not find it, because a feature can
// have the same name.
func (n *Names) StartWithLabel() { n.all = []string{"label"} }
