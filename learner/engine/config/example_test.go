package config_test

import (
	"errors"
	"fmt"
	"log"

	"github.com/jubatus/jubatus-go/learner/engine/config"
)

// A Reader reports all errors of a block at once, with their positions.
func ExampleReader() {
	text := []byte(`{
		"method": "AROW",
		"parameter": {"regularization_weight": "1.0", "regularization": 2}
	}`)
	root, err := config.Parse(text)
	if err != nil {
		log.Fatal(err)
	}
	r := config.Read(root, "")
	method, parameter := r.String("method"), r.Any("parameter")
	if err := r.Err(); err != nil {
		log.Fatal(err)
	}
	fmt.Println("method:", method)

	p := config.Read(parameter, ".parameter")
	p.Float("regularization_weight")
	if mistakes, ok := errors.AsType[*config.Error](p.Err()); ok {
		for _, m := range mistakes.Messages {
			fmt.Println(m)
		}
	}
	// Output:
	// method: AROW
	// "regularization" is not used (.parameter)
	// Float is expected, but String is given. (.parameter.regularization_weight)
}

// Syntax errors begin with line and column.
func ExampleParse() {
	_, err := config.Parse([]byte("{\n  \"method\": \"AROW\"\n  \"parameter\": {}\n}"))
	fmt.Println(err)
	// Output: 3:3 ',' is required but got '"'
}
