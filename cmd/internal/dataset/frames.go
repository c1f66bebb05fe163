package dataset

import (
	"bytes"
	"encoding/json"
	"slices"
	"strconv"
)

// member is a member of a JSON object, or an element of an array with its index as its name.
type member struct {
	name  string
	value json.RawMessage
}

// membersOf returns the members of a valid object or array in their order, or nil for other values.
func membersOf(value []byte) (all []member) {
	d := json.NewDecoder(bytes.NewReader(value))
	first, _ := d.Token()
	for i := 0; (first == json.Delim('{') || first == json.Delim('[')) && d.More(); i++ {
		m := member{name: strconv.Itoa(i)}
		if first == json.Delim('{') {
			name, _ := d.Token()
			m.name, _ = name.(string)
		}
		if d.Decode(&m.value) != nil {
			return nil
		}
		all = append(all, m)
	}
	return all
}

// tableRows returns the rows of an object that is a whole table, as pandas and web services write
// them, or nil if it may be a row.
func tableRows(object []byte) []json.RawMessage {
	all := membersOf(object)
	named := func(name string) []member {
		if i := slices.IndexFunc(all, func(m member) bool { return m.name == name }); i >= 0 {
			return membersOf(all[i].value)
		}
		return nil
	}
	if columns, data := named("columns"), named("data"); len(columns) > 0 && len(data) > 0 && data[0].value[0] == '[' {
		return splitRows(columns, data)
	}
	var lists [][]member
	for _, m := range all {
		if list := membersOf(m.value); m.value[0] == '[' && len(list) > 0 && list[0].value[0] == '{' {
			lists = append(lists, list)
		}
	}
	if len(lists) == 1 {
		return valuesOf(lists[0])
	}
	return nestedRows(all)
}

func valuesOf(all []member) (values []json.RawMessage) {
	for _, m := range all {
		values = append(values, m.value)
	}
	return values
}

// splitRows returns rows from the names of their columns and arrays of their values.
func splitRows(columns, data []member) (rows []json.RawMessage) {
	for _, m := range data {
		values := membersOf(m.value)
		if len(values) != len(columns) {
			return nil
		}
		for i := range values {
			if json.Unmarshal(columns[i].value, &values[i].name) != nil {
				values[i].name = string(columns[i].value)
			}
		}
		rows = append(rows, objectOf(values))
	}
	return rows
}

// nestedRows returns the rows of an object with an array or an object for each column, or with an
// object for each row. The names of rows must be integers, or more than a table has columns.
func nestedRows(outer []member) (rows []json.RawMessage) {
	inner := make([][]member, len(outer))
	for i, m := range outer {
		inner[i] = membersOf(m.value)
		if len(inner[i]) < 2 || !slices.EqualFunc(inner[i], inner[0], func(a, b member) bool { return a.name == b.name }) {
			return nil
		}
	}
	switch {
	case len(outer) < 2:
		return nil
	case !areIntegers(inner[0]) && areIntegers(outer):
		return valuesOf(outer)
	case !areIntegers(inner[0]) && len(inner[0]) <= max(len(outer), 10):
		return nil
	}
	for i := range inner[0] {
		row := slices.Clone(outer)
		for column := range row {
			row[column].value = inner[column][i].value
		}
		rows = append(rows, objectOf(row))
	}
	return rows
}

func areIntegers(all []member) bool {
	return !slices.ContainsFunc(all, func(m member) bool {
		_, err := strconv.Atoi(m.name)
		return err != nil
	})
}

func objectOf(all []member) json.RawMessage {
	b := []byte{'{'}
	for i, m := range all {
		if i > 0 {
			b = append(b, ',')
		}
		name, _ := json.Marshal(m.name) // a string
		b = append(append(append(b, name...), ':'), m.value...)
	}
	return append(b, '}')
}
