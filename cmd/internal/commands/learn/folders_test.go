package learn

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// shops writes the folder t, in which the partition decides the label. rows returns a part with a label.
func shops(t *testing.T, extension string, rows func(label string) string) {
	t.Helper()
	folder(t, nil)
	for path, text := range map[string]string{
		"t/_SUCCESS":                      "",
		"t/._SUCCESS.crc":                 "crc\x00",
		"t/shop=north/part-0" + extension: "",
		"t/shop=north/part-1" + extension: rows("1"),
		"elsewhere/part-0" + extension:    rows("0"),
		"elsewhere/part-1" + extension:    "",
	} {
		if err := errors.Join(os.MkdirAll(filepath.Dir(path), 0o700), os.WriteFile(path, []byte(text), 0o600)); err != nil {
			t.Fatal(err)
		}
	}
	if err := os.Symlink("../elsewhere", "t/shop=south"); err != nil {
		t.Fatal(err)
	}
}

func csvRows(label string) string {
	return "x,label\n" + strings.Repeat("1,"+label+"\n2,"+label+"\n", 20)
}

func TestPartitionedFolders(t *testing.T) {
	for extension, rows := range map[string]func(string) string{
		".csv":  csvRows,
		"":      csvRows,
		".json": func(label string) string { return strings.Repeat(`{"x": 1, "label": `+label+"}\n", 40) },
		".vw":   func(label string) string { return strings.Repeat(label+" 'tag| x:1\n", 40) },
	} {
		shops(t, extension, rows)
		north, south := "t/shop=north/part-1"+extension, "t/shop=south/part-0"+extension
		for _, names := range []string{"t", "t/_SUCCESS t/shop=north t/shop=south", north + " " + south, "t/*", "t/**/part-*"} {
			p := resultOf(t, "", strings.Fields(names+" --label label --linear --out m")...)
			if p.Results[0].Learned.Examples != 80 || strings.Contains(fmt.Sprint(p.Warnings), "skipped") {
				t.Errorf("%s%s: %+v", names, extension, p)
			}

			all, _ := predicted(t, "", strings.Fields("m.jubatus "+names)...)
			answer := slices.Index(all[0], "prediction")
			if len(all) != 81 || all[1][answer] != "1" || all[80][answer] != "0" || !strings.Contains(fmt.Sprint(all[80]), "south") {
				t.Fatalf("%s%s: %v", names, extension, all)
			}
			if one, _ := predicted(t, "", "m.jubatus", south); !slices.Equal(one[40], all[80]) {
				t.Errorf("%s alone gets %v, want %v", south, one[40], all[80])
			}
		}
	}
}

func TestSkippedFilesAreNamed(t *testing.T) {
	shops(t, ".csv", csvRows)
	err := errors.Join(
		os.Symlink("shop=north", "t/latest"), os.Symlink("..", "t/up"), os.Symlink("../t", "elsewhere/back"), os.Symlink("gone", "t/broken"),
		os.MkdirAll("lakes/orders/_delta_log", 0o700), os.WriteFile("lakes/a.csv", []byte(csvRows("2")), 0o600), os.Symlink("../lakes", "t/source"),
		os.WriteFile("t/_old.csv", []byte(csvRows("2")), 0o600), os.WriteFile("t/schema.json", []byte("{}"), 0o600))
	if err != nil {
		t.Fatal(err)
	}

	p := resultOf(t, "", "t", "--label", "label", "--linear")
	if n := p.Results[0].Learned.Examples; n != 80 {
		t.Errorf("%d rows are learned", n)
	}
	for _, name := range []string{"t/latest", "t/up", "t/shop=south/back", "t/broken", "t/source", "t/_old.csv", "t/schema.json"} {
		if !strings.Contains(fmt.Sprint(p.Warnings), name) {
			t.Errorf("the warnings lack %s: %q", name, p.Warnings)
		}
	}
}

func TestFolderAroundTheTableIsNoColumn(t *testing.T) {
	shops(t, ".csv", func(string) string { return csvRows("0") + "3,1\n" })
	const file = "t/shop=north/part-1.csv"
	resultOf(t, "", file, "--label", "label", "--linear", "--out", "m")
	if records, _ := predicted(t, "", "m.jubatus", file); slices.Contains(records[0], "shop") {
		t.Errorf("the output has the columns %q", records[0])
	}
}

func TestListedFilesWithoutHeaderKeepTheirWidth(t *testing.T) {
	shops(t, ".csv", func(label string) string { return strings.Repeat("1,"+label+"\n2,"+label+"\n", 20) })
	const north, south = "t/shop=north/part-1.csv", "t/shop=south/part-0.csv"

	p := resultOf(t, "", north, south, "--label", "2", "--linear", "--out", "listed")
	if !strings.Contains(fmt.Sprint(p.Warnings), `"shop"`) {
		t.Errorf("the warnings are %q", p.Warnings)
	}
	resultOf(t, "", north, south, "--from", "listed.jubatus", "--out", "listed")
	resultOf(t, "shop,label\n1,a\n2,b\n1,a\n", "-", "--label", "label", "--linear", "--out", "header")
	resultOf(t, "", "t", "--label", "2", "--linear", "--out", "folder")

	for model, want := range map[string]bool{"listed": false, "header": false, "folder": true} {
		if records, _ := predicted(t, "", model+".jubatus", south); slices.Contains(records[1], "south") != want {
			t.Errorf("%s: the output has the row %q", model, records[1])
		}
	}
}

// DVC and git-annex store parts with equal contents as links to one file.
func TestPartsCanShareTheirContent(t *testing.T) {
	shops(t, ".csv", csvRows)
	err := errors.Join(os.WriteFile("blob", []byte(csvRows("1")), 0o600), os.Symlink("../blob", "t/a.csv"), os.Symlink("../blob", "t/b.csv"),
		os.Symlink("shop=north/part-1.csv", "t/latest.csv"))
	if err != nil {
		t.Fatal(err)
	}
	if n := resultOf(t, "", "t", "--label", "label", "--linear").Results[0].Learned.Examples; n != 160 {
		t.Errorf("%d rows are learned, want 160", n)
	}
}

func TestReadmeIsNoPart(t *testing.T) {
	for extension, readme := range map[string]string{"": "t/README", ".txt": "t/readme.txt", ".data": "t/about.md"} {
		shops(t, extension, csvRows)
		if err := os.WriteFile(readme, []byte(strings.Repeat("Sales by shop.\n", 100)), 0o600); err != nil {
			t.Fatal(err)
		}
		p := resultOf(t, "", "t", "--label", "label", "--linear")
		if p.Results[0].Learned.Examples != 80 || !strings.Contains(fmt.Sprint(p.Warnings), "folder: "+readme) {
			t.Errorf("%s: %+v", readme, p)
		}
	}
}
