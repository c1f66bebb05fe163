package examples

import "github.com/jubatus/jubatus-go/cmd/internal/dataset/table"

// Find returns the index of a table's column, given its name or its number from 1.
func Find(t *table.Table, name string) (int, error) { return emptySchema(t, Choices{}).find(t, name) }

// Unused returns a converter that uses none of a table's columns as features.
func Unused(t *table.Table) *Converter {
	return &Converter{schema: &schema{Label: noLabel, weight: noLabel}, Table: t}
}
