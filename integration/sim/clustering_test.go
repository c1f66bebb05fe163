package sim

import "strings"

func init() {
	engines = append(engines, engine{
		typ: "clustering", variant: "starter",
		configs: starters("clustering", `{"edition":2,"method":"adaptive","parameter":{"k":2}}`),
		updates: []kind{by(mixed, "push", func(id string) []any {
			last := float64(id[len(id)-1]) // so that the points differ
			return []any{[]any{[]any{id, []any{[]any{}, []any{[]any{"x", last}}, []any{}}}}}
		})},
		read: func(c client, ids []string) (map[string]int64, error) {
			counts, err := countPoints(c, ids)
			if err != nil && strings.Contains(err.Error(), "no clusters yet") {
				return map[string]int64{}, nil
			}
			return counts, err
		},
	})
}
