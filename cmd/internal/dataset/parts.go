package dataset

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"time"
	"unicode/utf8"

	"github.com/jubatus/jubatus-go/cmd/internal/cli/display"
	"github.com/jubatus/jubatus-go/cmd/internal/dataset/rowdata"
)

// chain reads several files one after the other, and matches their columns by name. Line numbers continue from one
// file to the next.
type chain struct {
	*Reader
	ctx       context.Context
	options   Options
	parts     []Part
	opened    int      // how many parts have been opened; the last of them is the current one
	file      *os.File // the file of the current part
	current   *Reader
	columns   []int32  // the chain's column for each column of the current part
	first     []string // the names of the first part when it was opened
	firstPath string   // the path of the first part that is not empty
	line      int      // the Line of the latest row
	read      int64    // the bytes of the earlier parts
	remarks   []string // the notes about the earlier parts

	common commonNotes // replaces remarks for Folders
}

// OpenAll is like Open for several files. Unless there is an error, the caller must call the Closer after reading.
func OpenAll(ctx context.Context, parts []Part, o Options) (*Reader, io.Closer, error) {
	o.Lazy = false // a plain line has the columns of its own file
	d := &Reader{marks: o.marks(), categorical: map[int32]bool{}}
	d.zones = map[int32]*time.Location{}
	d.complete, o.Complete = o.Complete, nil
	c := &chain{Reader: d, ctx: ctx, options: o, parts: parts}
	d.chain, d.next = c, c.next
	if err := c.open(); err != nil {
		c.Close()
		if errors.Is(err, io.EOF) {
			err = rowdata.ErrEmpty
			if len(c.common) > 0 { // Files of Folders have been skipped.
				err = errBinary
			}
		}
		return nil, nil, fmt.Errorf("%s: %w", parts[c.opened-1].Path, err)
	}
	return d, c, nil
}

// Close closes the current file.
func (c *chain) Close() error { return c.file.Close() }

// open proceeds to the next part that is not empty, or returns io.EOF. Spark writes an empty file for a task without rows.
func (c *chain) open() error {
	for c.opened < len(c.parts) {
		err := c.openNext()
		path := c.parts[c.opened-1].Path
		switch {
		case errors.Is(err, errBinary) && c.options.Format == Folders:
			c.common.add("binary", path, "skipped, because it is not text. "+utf16Advice)
		case !errors.Is(err, rowdata.ErrEmpty):
			return err
		case isParquet(path): // a Parquet file has a footer even without rows
			c.Close()
			return rowdata.ErrEmpty
		}
		c.Close()
	}
	return io.EOF
}

// openNext proceeds to the next part.
func (c *chain) openNext() (err error) {
	if c.current != nil {
		c.read, c.remarks = c.read+c.current.Offset(), c.notesSoFar()
		c.Close()
	}
	part, o := &c.parts[c.opened], c.options
	c.opened, c.current, c.columns, part.before = c.opened+1, nil, nil, c.line
	if c.file, err = os.Open(part.Path); err != nil {
		return err
	}
	if !part.hasValidNames() {
		return errFolderName
	}
	o.Name = part.Path
	if c.named {
		o.Names = c.first
	}
	o.label = part.label
	r, err := Open(c.ctx, c.file, o)
	if err != nil {
		return err
	}
	if r.format == Folders {
		c.common.take(part.Path, r)
	}
	c.current, c.lines = r, r.lines
	if c.firstPath == "" {
		c.firstPath = part.Path
		c.format, c.named, c.separatedBy, c.first = r.format, r.named, r.separatedBy, slices.Clone(r.names.All())
	}
	if r.sparse != nil && c.sparse == nil {
		c.names.StartWithLabel()
		c.sparse = newSparseRow(c.Reader, o)
	}
	if part.listed && !r.named && r.sparse == nil {
		c.dropUnlearnedPartitions(part)
	}
	return c.compare(part.Path, r)
}

var errFolderName = errors.New("the name of a folder gives the file a label or a column, but is not valid UTF-8. " +
	"Rename the folder; --encoding applies only to the contents of files")

// hasValidNames reports whether the label and the partitions that a part gets from its path are valid UTF-8.
func (p *Part) hasValidNames() bool {
	invalid := func(x partition) bool { return !utf8.ValidString(x.column) || !utf8.ValidString(x.value) }
	return utf8.ValidString(p.label) && !slices.ContainsFunc(p.partition, invalid)
}

// dropUnlearnedPartitions removes the partitions of a file without a header, except those that the model has learned with
// such files. The columns of such a file are matched with the model's by position.
func (c *chain) dropUnlearnedPartitions(part *Part) {
	known := c.options.Names
	byPosition := slices.Contains(known, "column1") || slices.Contains(known, "column2") // either column may be the label, which the model does not list

	var kept []partition
	for _, p := range part.partition {
		note := fmt.Sprintf("files without a header do not get the column %q from their paths; to add it, name the table's folder", rowdata.Short(p.column))
		if byPosition && slices.Contains(known, p.column) {
			kept = append(kept, p)
		} else if !slices.Contains(c.remarks, note) {
			c.remarks = append(c.remarks, note)
		}
	}
	part.partition = kept
}

// compare checks that a part fits the first one.
func (c *chain) compare(path string, r *Reader) error {
	first := c.firstPath
	eitherSparse := r.format.Sparse() || c.format.Sparse()
	jsonFields := !c.options.NoFields && (r.format == JSON || c.format == JSON) // the Fields of JSON include names, unlike those of a table
	needsOneFormat := eitherSparse || jsonFields
	switch {
	case needsOneFormat && r.format != c.format:
		return fmt.Errorf("it has the format %s, but %s has %s", r.format, first, c.format)
	case r.sparse != nil:
		r.sparse.valued, r.sparse.prefixes = c.sparse.valued, c.sparse.prefixes
	case r.named && !c.named, !r.named && r.names.Len() != len(c.first):
		return fmt.Errorf("its columns cannot be matched with those of %s, because one of the files has no names for them; see --header", first)
	case !r.named && c.named:
		c.remarks = append(c.remarks, fmt.Sprintf("%s: has no names for its columns, so it gets those of %s", path, first))
	case r.format != JSON && c.format != JSON:
		if differing := slices.Concat(without(c.first, r.names.All()), without(r.names.All(), c.first)); len(differing) > 0 {
			c.remarks = append(c.remarks, fmt.Sprintf("%s: only this file or only %s has these columns, which count as missing in the other: %s",
				path, first, display.Some(differing)))
		}
	}
	return nil
}

// without returns the names that are not among others.
func without(names, others []string) []string {
	others = slices.Sorted(slices.Values(others))
	return slices.DeleteFunc(slices.Clone(names), func(name string) bool {
		_, found := slices.BinarySearch(others, name)
		return found
	})
}

// next implements Reader.Read.
func (c *chain) next() (Row, error) {
	if c.current == nil { // the last parts were empty
		return Row{}, io.EOF
	}
	row, err := c.current.Read()
	for errors.Is(err, io.EOF) {
		if c.opened == len(c.parts) {
			return row, err
		}
		if err = c.open(); err == nil {
			row, err = c.current.Read()
		}
	}
	part := &c.parts[c.opened-1]
	if err == nil {
		err = c.adapt(&row, part)
	}
	if err == nil && c.complete != nil {
		err = c.complete(c.Reader, &row)
	}
	if err != nil {
		return Row{}, fmt.Errorf("%s: %w", part.Path, err)
	}
	return row, nil
}

// adapt gives a row of the current part the line and the columns of the chain.
func (c *chain) adapt(row *Row, part *Part) (err error) {
	r := c.current
	for i := len(c.columns); i < r.names.Len(); i++ {
		name, id := r.names.All()[i], int32(0)
		if !r.named {
			name = c.first[i]
		}
		if i > 0 || r.sparse == nil { // a feature can have the name of the label
			if id, err = c.names.Add(name); err != nil {
				return err
			}
		}
		c.columns, c.categorical[id] = append(c.columns, id), c.categorical[id] || r.Categorical(i)
		if zone := r.Zone(i); zone != nil {
			c.zones[id] = zone
		}
	}
	for i := range row.Values {
		row.Values[i].Column = c.columns[row.Values[i].Column]
	}
	for _, p := range part.partition {
		id, err := c.names.Add(p.column)
		if err != nil {
			return err
		}
		if _, stored := r.names.Index(p.column); stored || c.marks.Drops(p.column, p.value) {
			continue
		}
		row.Values = append(row.Values, Value{Text: p.value, Column: id})
		if r.format == JSON && !c.options.NoFields {
			row.Fields = append(row.Fields, p.column, display.JSON(p.value))
		}
	}
	fieldPerColumn := r.format != JSON && !r.format.Sparse()
	if fields := row.Fields; fields != nil && fieldPerColumn {
		row.Fields = make([]string, c.names.Len())
		for _, v := range row.Values {
			row.Fields[v.Column] = v.Field()
		}
		for i, field := range fields {
			row.Fields[c.columns[i]] = field
		}
	}
	c.line = part.before + row.Line
	row.Line = c.line
	return nil
}

// notesSoFar returns the first notes about the parts that have been opened.
func (c *chain) notesSoFar() []string {
	const most = 20
	all := slices.Clone(c.remarks)
	if c.current != nil {
		for _, note := range slices.Concat(c.current.general, c.current.notes.Texts()) {
			all = append(all, c.parts[c.opened-1].Path+": "+note)
		}
	}
	return all[:min(len(all), most)]
}

// Locate converts the Line of a row to the path of its file and its line there. The path is empty if there is only one
// file.
func (d *Reader) Locate(line int) (file string, own int) {
	if d.messages != nil {
		return locateMessage(line)
	} else if d.chain == nil {
		return "", line
	}
	parts := d.chain.parts[:d.chain.opened]
	i, _ := slices.BinarySearchFunc(parts, line, func(p Part, line int) int { return cmp.Compare(p.before, line) })
	part := parts[max(i-1, 0)]
	return part.Path, line - part.before
}

// Where describes the Line of a row for a message.
func (d *Reader) Where(line int) string {
	if file, line := d.Locate(line); d.messages != nil {
		return fmt.Sprint(file, " ", line)
	} else if file != "" {
		return fmt.Sprintf("%s: line %d", file, line)
	}
	return fmt.Sprint("line ", line)
}
