package learn

import (
	"slices"
	"strings"
	"testing"
)

// plainDistances is the configuration of a model that does not scale numbers.
const plainDistances = `{"edition": 3, "method": "euclid", "converter": {"num_rules": [{"key": "*", "type": "num"}]}}`

// outputOfRun runs a command that must end with a code, and returns all that it has written.
func outputOfRun(t *testing.T, args string, wantCode int) string {
	t.Helper()
	code, stdout, stderr := executeAny("", strings.Fields(args)...)
	if code != wantCode {
		t.Fatalf("%s: code %d\n%s", args, code, stderr)
	}
	return stdout + stderr
}

func TestNeighborsFromAFileToPredictions(t *testing.T) {
	folder(t, map[string]string{
		"plain.json": plainDistances,
		"shops.csv":  "shop,x,y\n007,1,1\n7,9,9\n,2,2\n8,,\n7,4,5\n",
		"more.json":  `{"shop": 9007199254740993, "x": 1, "y": 3}`,
		"where.csv":  "shop,x,y\n500,1,1\n501,,\n",
	})
	expect(t, outputOfRun(t, "learn shops.csv --id shop --config plain.json", 0),
		"has learned 3 rows", "line 4: the row has no id or no value", "with the same id: 1", `-d '[{"x": 1, "y": 1}, 10]'`)
	expect(t, outputOfRun(t, "predict shops.jubatus where.csv --top 3", 0),
		"shop,x,y,neighbor_1,distance_1,neighbor_2,distance_2,neighbor_3,distance_3\n500,1,1,007,0,7,5,,\n501,,,,,,,,\n",
		"line 3: the model can use no value")

	expect(t, outputOfRun(t, "learn more.json --id shop --from shops.jubatus --out all --format json", 0), `"stored": 1`)
	expect(t, outputOfRun(t, "predict all.jubatus where.csv --top 2 --format json", 0), `"neighbor_2":"9007199254740993","distance_2":2}`)
}

func TestNeighborsByAVectorAlone(t *testing.T) {
	row := func(id, language, first string) string {
		return `{"id": "` + id + `", "language": "` + language + `", "v": [` + first + strings.Repeat(", 1", 39) + "]}\n"
	}
	folder(t, map[string]string{"texts.jsonl": row("a", "en", "1") + row("b", "de", "1.5") + row("c", "en", "2")})
	outputOfRun(t, "learn texts.jsonl --type nearest_neighbor", 0)

	for options, want := range map[string][]string{"": {"a", "0", "c", "1"}, "--ignore language": {"a", "0", "b", "0.5"}} {
		records, _ := predicted(t, "", strings.Fields("texts.jubatus texts.jsonl --top 2 "+options)...)
		if got := records[1][42:]; !slices.Equal(got, want) {
			t.Errorf("%q: got %q, want %q", options, got, want)
		}
	}
}

func TestMistakesWithNeighbors(t *testing.T) {
	folder(t, map[string]string{"t.csv": "name,x,none\na,1,\nb,2,\n"})
	for options, want := range map[string]string{
		"--type nearest_neighbor":  "--id COLUMN must name",
		"--id name --type anomaly": "--id is for --type nearest_neighbor",
		"--id name --label x":      "has no label",
		"--id name --test 20%":     "need labels",
		"--id name --ignore x":     `"name" is the id`,
		"--id none":                "no row has both an id and a value",
	} {
		expect(t, outputOfRun(t, "learn t.csv "+options, 1), want)
	}
}
