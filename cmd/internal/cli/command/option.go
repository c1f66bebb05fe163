package command

import "github.com/urfave/cli/v2"

// Option is the value of an option whose absence differs from its zero value.
type Option[T any] struct {
	Value T
	Given bool
}

// Set is the Action of the option's flag.
func (o *Option[T]) Set(_ *cli.Context, value T) error {
	*o = Option[T]{Value: value, Given: true}
	return nil
}
