package learn

import (
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/jubatus/jubatus-go/cmd/internal/dataset/rowdata"
)

func TestAWrappedHeaderCanBeNamed(t *testing.T) {
	folder(t, map[string]string{"t.csv": repeat("x,\"Refund\nissued\",y", 200, func(i int) string { return fmt.Sprint(i%7, ",", "ny"[i%2:][:1], ",", i%2) })})
	if warnings := fmt.Sprint(resultOf(t, "", "t.csv", "--label", "y", "--linear").Warnings); !strings.Contains(warnings, `--ignore 'Refund\nissued'`) {
		t.Fatalf("the warnings are %s", warnings)
	}
	for _, name := range []string{`Refund\nissued`, "Refund\nissued", "refund issued"} {
		if warnings := resultOf(t, "", "t.csv", "--label", "y", "--linear", "--ignore", name).Warnings; len(warnings) > 0 {
			t.Errorf("--ignore %q: %q", name, warnings)
		}
	}
}

func TestUnreadableFilesAreToldTheCause(t *testing.T) {
	folder(t, map[string]string{
		"t.csv":      labeled("a", "b"),
		"cut.xlsx":   "PK\x03\x04" + strings.Repeat("\x00", 100),
		"deep.jsonl": `{"y": 1, "x": ` + strings.Repeat(`{"a": `, 40) + "1" + strings.Repeat("}", 41),
	})
	resultOf(t, "", "t.csv", "--label", "y", "--linear")
	whole, err := os.ReadFile("t.jubatus")
	if err == nil {
		err = os.WriteFile("half.jubatus", whole[:len(whole)/2], 0o600)
	}
	if err != nil {
		t.Fatal(err)
	}

	for args, want := range map[string]string{
		"predict half.jubatus t.csv":      "half.jubatus is a damaged model file",
		"learn t.csv --from half.jubatus": "half.jubatus is a damaged model file",
		"learn cut.xlsx --label y":        "truncated or damaged",
		"learn deep.jsonl --label y":      "expected an object, such as",
	} {
		if code, _, stderr := executeAny("", strings.Fields(args)...); code != 1 || !strings.Contains(stderr, want) {
			t.Errorf("%s: code %d, %s; want %s", args, code, stderr, want)
		}
	}
}

func TestWhatMustBeInMemoryIsRefusedBeyondIt(t *testing.T) {
	defer func(room func() int) { rowdata.Room = room }(rowdata.Room)
	rowdata.Room = func() int { return 40_000 }
	folder(t, map[string]string{"t.csv": repeat("id,item,at", 1000, func(i int) string { return fmt.Sprint(i, ",i", i%7, ",", 1_700_000_000+i) })})
	for args, want := range map[string]string{
		"--user id --item item --time at":                   "has room for 500",
		"--outcomes t.csv --on id --label y --otherwise no": "has room for 800",
	} {
		if code, _, stderr := execute("", strings.Fields("t.csv "+args)...); code != 1 || !strings.Contains(stderr, want) {
			t.Errorf("%s: code %d, %s; want %s", args, code, stderr, want)
		}
	}

	if code, _, stderr := execute("", strings.Fields("t.csv --user id --item item")...); code != 0 {
		t.Errorf("ratings that are in order: %s", stderr)
	}
}
