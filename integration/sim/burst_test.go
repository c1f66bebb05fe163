package sim

import "github.com/jubatus/jubatus-go/integration/testkit/goldentest"

func init() {
	// An update is a keyword with one document. The brackets keep one keyword from being a part of another.
	keyword := func(id string) string { return "<" + id + ">" }
	watch := kind{mixed, func(c client, id string) error {
		if _, err := c.call(c.addr, "add_keyword", []any{keyword(id), 2.0, 1.0}); err != nil {
			return err
		}
		_, err := c.call(c.addr, "add_documents", []any{[]any{10.0, keyword(id)}})
		return err
	}}
	engines = append(engines, engine{
		typ: "burst", variant: "starter", routed: true,
		configs:  starters("burst", `{"edition":2,"method":"baseline","parameter":{"batch_interval":5}}`),
		updates:  []kind{watch},
		deletion: by(committed, "remove_keyword", func(id string) []any { return []any{keyword(id)} }),
		read: eachKey("is not watched", func(_ client, get getter, id string) (documents int64, err error) {
			window, err := get("get_result", keyword(id))
			if err != nil {
				return 0, err
			}
			for _, batch := range window.(goldentest.List)[1].(goldentest.List) {
				documents += batch.(goldentest.List)[1].(int64)
			}
			return documents, nil
		}),
	})
}
