// Program main trains a classifier and classifies a text, with a client that was
// generated from the server's /openapi.json.
package main

import (
	"context"
	"fmt"
	"os"

	"github.com/go-faster/jx"
	"github.com/ogen-go/ogen/ogenerrors"

	"client/api"
)

func main() {
	if err := run(context.Background(), os.Args[1]); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}

// noToken is the security source for a server without certificates.
type noToken struct{}

func (noToken) Token(context.Context, api.OperationName) (api.Token, error) {
	return api.Token{}, ogenerrors.ErrSkipClientSecurity
}

func run(ctx context.Context, url string) error {
	c, err := api.NewClient(url, noToken{})
	if err != nil {
		return err
	}
	text := func(s string) api.Datum { return api.Datum{"text": jx.Raw(`"` + s + `"`)} }
	if _, err := c.Train(ctx, []api.LabeledDatum{{Label: "spam", Data: text("pills")}, {Label: "ham", Data: text("lunch")}}); err != nil {
		return err
	}
	results, err := c.Classify(ctx, []api.Datum{text("lunch")})
	if err != nil {
		return err
	}
	best := results[0][0]
	for _, r := range results[0] {
		if r.Score > best.Score {
			best = r
		}
	}
	fmt.Println(best.Label)
	return nil
}
