package learn

import (
	"bytes"
	"fmt"
	"regexp"
	"testing"

	"github.com/parquet-go/parquet-go"
)

func TestPredictPassesRowsThrough(t *testing.T) {
	type row struct {
		ID   int64    `parquet:"id,decimal(2:18)"`
		Land string   `parquet:"land"`
		Tags []string `parquet:"tags,list"`
		X    float64  `parquet:"x"`
	}
	var columns bytes.Buffer
	if err := parquet.Write(&columns, []row{{123456789012345678, "NA", []string{"a"}, 1.5}}); err != nil {
		t.Fatal(err)
	}
	folder(t, map[string]string{
		"t.csv":     repeat("x,y", 40, func(i int) string { return fmt.Sprintf("%d,%d.5", i%7, i%7) }),
		"a.jsonl":   `{"id": 1234567890123456789, "no": null, "ok": true, "land": "NA", "u": {"s": "a\"b"}, "x": 1.50}`,
		"a.csv":     "id,land,x\n1234567890123456789,NA,1234567890123456789\n,,\n7,,+2\n",
		"a.vw":      "1 'row7| x:1\n| x:2\n",
		"a.parquet": columns.String(),
	})
	resultOf(t, "", "t.csv", "--label", "y")
	answer := regexp.MustCompile(`(?m)(,|,?"prediction":)[^,:\n]*$`)
	for file, want := range map[string][2]string{
		"a.jsonl": {
			"id,no,ok,land,u/s,x\n1234567890123456789,,true,NA,\"a\"\"b\",1.50\n",
			`{"id":1234567890123456789,"no":null,"ok":true,"land":"NA","u/s":"a\"b","x":1.50` + "\n",
		},
		"a.csv": {
			"id,land,x\n1234567890123456789,NA,1234567890123456789\n,,\n7,,+2\n",
			`{"id":"1234567890123456789","land":"NA","x":1234567890123456789` + "\n{\n" + `{"id":"7","x":2` + "\n",
		},
		"a.vw": {"label,tag,features\n1,row7,x:1\n,,x:2\n", `{"tag":"row7","label":1,"x":1` + "\n" + `{"x":2` + "\n"},
		"a.parquet": {
			"id,land,x,tags[0]\n1234567890123456.78,NA,1.5,a\n",
			`{"id":1234567890123456.78,"land":"NA","x":1.5,"tags[0]":"a"` + "\n",
		},
	} {
		for i, format := range []string{"csv", "json"} {
			_, stdout, stderr := executeAny("", "predict", "t.jubatus", file, "--format", format)
			if got := answer.ReplaceAllString(stdout, ""); got != want[i] {
				t.Errorf("%s as %s: got\n%swant\n%s%s", file, format, got, want[i], stderr)
			}
		}
	}
}
