package optional

import (
	"github.com/jubatus/jubatus-go/rpc/mpack"
	"github.com/jubatus/jubatus-go/rpc/service"
)

// The remarks in the result of get_columns describe skew. They are about the server's latest queries, unless a
// list of data follows the two flags of the call.

// getColumns is the method, which is the same in all services.
var getColumns = func() *service.Method {
	s, _ := service.Lookup("classifier")
	m, _ := s.Method("get_columns")
	return m
}()

// SkewOfData returns the params of get_columns that ask how the encoded data differ from the examples.
func SkewOfData(cluster string, data [][]byte) []byte {
	b := mpack.AppendRaw(mpack.AppendArrayHeader(nil, 4), cluster)
	b = mpack.AppendBool(mpack.AppendBool(b, true), true)
	b = mpack.AppendArrayHeader(b, len(data))
	for _, datum := range data {
		b = append(b, datum...)
	}
	return b
}

// WantsSkew reports whether the params of get_columns ask for remarks, and returns their encoded list of data, if any.
func WantsSkew(params []byte) (list []byte, wanted bool) {
	r := mpack.NewReader(params)
	d := mpack.Decode(&r)
	d.Array()
	d.Skip() // the cluster's name

	wanted = WantsRemarks(r, 0)
	d.Skip()
	d.Skip()
	return r.Rest(), wanted && d.Err() == nil
}

// ReadSkew returns the remarks in a result of get_columns by the keys of their columns.
func ReadSkew(result []byte) (map[string]string, error) {
	skew := map[string]string{}
	index := remarkIndex(getColumns)
	d := mpack.Decode(new(mpack.NewReader(result)))
	for n := d.Array(); n > 0 && d.Err() == nil; n-- {
		fields, key := d.Array(), d.String()
		for i := 1; i < fields && d.Err() == nil; i++ {
			if i == index {
				skew[key] = d.String()
			} else {
				d.Skip()
			}
		}
	}
	return skew, d.Err()
}

// CountValues returns the sum of the columns' counts in a result of get_columns.
func CountValues(result []byte) (sum uint64, err error) {
	d := mpack.Decode(new(mpack.NewReader(result)))
	for n := d.Array(); n > 0 && d.Err() == nil; n-- {
		var count uint64
		d.Fields(nil, nil, nil, &count) // after the key, the kind and whether it is declared
		sum += count
	}
	return sum, d.Err()
}

// AppendWithSkew appends a result of get_columns with remarks for some keys.
func AppendWithSkew(b, result []byte, skew map[string]string) ([]byte, error) {
	r := mpack.NewReader(result)
	d := mpack.Decode(&r)
	n := d.Array()
	b = mpack.AppendArrayHeader(b, n)
	for ; n > 0 && d.Err() == nil; n-- {
		ahead := mpack.Decode(new(r))
		ahead.Array()
		if remark, ok := skew[ahead.String()]; ok {
			b = AppendWithRemark(b, d, getColumns, remark)
		} else {
			b = append(b, mpack.Read(d, (*mpack.Reader).Object)...)
		}
	}
	return b, d.Err()
}
