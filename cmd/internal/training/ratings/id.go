package ratings

import (
	"net/url"
	"strings"
)

// The id of a model file records the column with the users, so that predict finds it.
const userMark = " user="

// IDSuffix returns the suffix of a model file's id that records the column with the users, or "" if there is no
// such column or its name is too long.
func IDSuffix(column string) string {
	const longest = 120 // an id is part of a file's name
	if column = url.QueryEscape(column); column == "" || len(column) > longest {
		return ""
	}
	return userMark + column
}

// UserColumn returns the column in an id, or "" if there is none.
func UserColumn(id string) string {
	_, escaped, _ := strings.Cut(id, userMark)
	column, _ := url.QueryUnescape(escaped) // "" after an error
	return column
}
