package sim

func init() {
	watch := kind{committed, func(c client, id string) error {
		if _, err := c.call(c.addr, "add_keyword", []any{id, 2.0, 1.0}); err != nil {
			return err
		}
		// This gives MIX counts to share. Only the keyword is checked, so the call may fail.
		c.call(c.addr, "add_documents", []any{[]any{10 * float64(id[len(id)-1]), id}}) //nolint:errcheck // see above
		return nil
	}}
	engines = append(engines, engine{
		typ: "burst", variant: "starter",
		configs:  starters("burst", `{"edition":2,"method":"baseline","parameter":{"batch_interval":5}}`),
		updates:  []kind{watch},
		deletion: by(committed, "remove_keyword", just),
		read:     listing("get_all_keywords"),
	})
}
