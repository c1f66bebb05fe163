package sim

// The starter of stat: each update has a key of its own, which can be removed again.
func init() {
	engines = append(engines, engine{
		typ: "stat", variant: "starter", keyed: true,
		configs:  starters("stat", `{"edition":2,"window_size":64}`),
		updates:  []kind{by(owned, "push", func(id string) []any { return []any{id, 1.0} })},
		deletion: by(owned, "remove_key", just),
		read: eachKey("\x00", func(_ client, get getter, id string) (int64, error) {
			count, err := get("count", id)
			n, _ := count.(int64)
			return n, err
		}),
	})
}
