package learn

import (
	"fmt"
	"os"
	"strings"
	"testing"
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
