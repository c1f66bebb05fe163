//go:build !amd64

package linear

var fastest = portable
