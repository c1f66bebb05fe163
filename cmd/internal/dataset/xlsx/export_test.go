package xlsx

const MaxWorkbook = maxWorkbook

var (
	ErrWorkbook = errWorkbook
	ErrNoSheets = errNoSheets
	ErrSheet    = errSheet
)
