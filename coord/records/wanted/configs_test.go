package wanted

import (
	"bytes"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/coord/records/versions"
	"github.com/jubatus/jubatus-go/integration/testkit/coordtest"
	"github.com/jubatus/jubatus-go/internal/activity"
)

func openFake(t *testing.T) coord.Coordinator {
	c := coordtest.NewFake().Open()
	t.Cleanup(func() { c.Close() })
	return c
}

func succeed(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// sizedConfig returns a text of n bytes that begins with a name.
func sizedConfig(name string, n int) string { return name + strings.Repeat(" ", n-len(name)) }

// setModel returns a change that records a model.
func setModel(name string, m Model) func(*Record) error {
	return func(r *Record) error {
		r.Models[name] = m
		return nil
	}
}

func storedConfigs(t *testing.T, c coord.Coordinator) []string {
	names, err := c.Children(t.Context(), configsPath)
	succeed(t, err)
	return names
}

func TestEncodeKeepsTheEarlierFormWhileItFits(t *testing.T) {
	sized := func(n int) Record {
		overhead := len(Record{Models: map[string]Model{"m": {NextConfig: "x"}}}.Text()) - 1
		return Record{Models: map[string]Model{"m": {NextConfig: sizedConfig("m", n-overhead)}}}
	}

	fits := sized(maxRecordBytes)
	if text, nodes, err := fits.Encode(0); err != nil || len(nodes) > 0 || !bytes.Equal(text, fits.Text()) {
		t.Errorf("a record that fits has %d references, %v", len(nodes), err)
	}

	large := sized(maxRecordBytes + 1)
	text, nodes, err := large.Encode(0)
	succeed(t, err)
	if r, _ := Parse(text); len(nodes) != 1 || r.Version != configRefsFormatVersion {
		t.Errorf("a record that is too large has %d references, and version %d", len(nodes), r.Version)
	}
	if isConfigReference(large.Models["m"].NextConfig) {
		t.Error("Encode has changed its record")
	}
}

func TestAnyConfigurationsCanBeRecorded(t *testing.T) {
	for _, test := range []struct{ models, size int }{{1, maxRecordBytes - 2}, {4, 200_000}, {300, 2000}} {
		c, ctx := openFake(t), t.Context()
		config := func(field string, model int) string { return sizedConfig(fmt.Sprint(field, model), test.size) }
		succeed(t, Update(ctx, c, func(r *Record) error {
			for i := range test.models {
				r.Models[fmt.Sprint(i)] = Model{
					NextConfig: config("next", i), Fallback: &Fallback{Config: config("fallback", i)}, Source: &Source{Config: config("source", i)},
				}
			}
			return nil
		}))

		r, err := Read(ctx, c)
		succeed(t, err)
		for i := range test.models {
			m := r.Models[fmt.Sprint(i)]
			for field, recorded := range map[string]string{"next": m.NextConfig, "fallback": m.Fallback.Config, "source": m.Source.Config} {
				want := config(field, i)
				text, err := ConfigText(ctx, c, recorded)
				if err != nil || text != want || !SameConfig(recorded, want) || SameConfig(recorded, want+" ") {
					t.Fatalf("%+v: the %s configuration of %d is %.20q, %v", test, field, i, text, err)
				}
			}
		}
	}
}

func TestRefusedConfiguration(t *testing.T) {
	c, ctx := openFake(t), t.Context()
	succeed(t, coord.CreateDirs(ctx, c, coord.Root))

	err := Change(ctx, c, setModel("m", Model{NextConfig: strings.Repeat("\n", maxRecordBytes/2)}))
	if !errors.Is(err, errTooLarge) || !strings.Contains(err.Error(), "as a JSON string") || strings.Contains(err.Error(), "may have been recorded") {
		t.Errorf("got %v", err)
	}
	if r, _ := Read(ctx, c); len(r.Models) > 0 || len(storedConfigs(t, c)) > 0 {
		t.Error("the refused change has left data")
	}
}

func TestSweepConfigs(t *testing.T) {
	c, ctx := openFake(t), t.Context()
	sweep := func(when string, want int) {
		t.Helper()
		remain, err := deleteUnreferencedConfigs(ctx, c)
		if got := storedConfigs(t, c); err != nil || len(got) != want || remain != (want > 0) {
			t.Fatalf("%s: %v, %v; want %d configurations", when, got, err, want)
		}
	}
	next, earlier := sizedConfig("next", maxRecordBytes/2), sizedConfig("earlier", maxRecordBytes/2)
	succeed(t, Update(ctx, c, setModel("m", Model{})))
	succeed(t, Update(ctx, c, setModel("m", Model{NextConfig: next, Fallback: &Fallback{Config: earlier}})))
	sweep("with two references", 2)

	// This command is slow, or has crashed before it has written the record.
	node, err := readRecordNode(ctx, c)
	succeed(t, err)
	_, nodes, err := Record{Models: map[string]Model{"m": {NextConfig: next}, "other": {NextConfig: next}}}.Encode(node.Version)
	succeed(t, errors.Join(err, storeExternalizedConfigs(ctx, c, nodes)))
	sweep("while a command can still write the record", 3)

	succeed(t, Update(ctx, c, func(r *Record) error { return setModel("m", Model{Fallback: r.Models["m"].Fallback})(r) }))
	sweep("with one reference", 1)

	succeed(t, Update(ctx, c, setModel("m", Model{})))
	sweep("without references", 0)
	if r, _ := Read(ctx, c); r.Version >= configRefsFormatVersion {
		t.Errorf("a record without references has version %d", r.Version)
	}
}

// Nightly loads give each model the longest lineage.
func TestLineagesGiveWay(t *testing.T) {
	var lineage versions.Lineage
	for epoch := range uint64(30) {
		lineage = lineage.With(activity.Replacement{Cause: versions.Load, Model: strings.Repeat("A", 26), Epoch: 1<<50 + epoch})
	}
	r := Record{Models: map[string]Model{"short": {Lineage: lineage[:2]}}}
	for i := range 330 {
		r.Models[fmt.Sprint(i)] = Model{Lineage: lineage}
	}

	text, _, err := r.Encode(0)
	succeed(t, err)
	stored, err := Parse(text)
	succeed(t, err)
	kept := stored.Models["0"].Lineage
	if len(text) > maxRecordBytes || len(kept) < 20 || !slices.Equal(kept, lineage[len(lineage)-len(kept):]) {
		t.Errorf("the record has %d bytes, and the lineage %v", len(text), kept)
	}
	if got := stored.Models["short"].Lineage; len(got) != 2 || stored.Version >= configRefsFormatVersion {
		t.Errorf("the short lineage is %v, and the version %d", got, stored.Version)
	}
}
