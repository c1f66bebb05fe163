// Package seeded makes property tests try the same cases in every run. Test packages that use
// rapid import it for that effect. RAPID_SEED selects other cases, and RAPID_SEED=0 random ones.
package seeded

import (
	"flag"
	"os"

	_ "pgregory.net/rapid" // defines the flag
)

func init() {
	if os.Getenv("RAPID_SEED") != "" {
		return
	}
	if err := flag.Set("rapid.seed", "1"); err != nil {
		panic(err)
	}
}
