package linear

import "slices"

// weights are the weights of one feature, by label.
type weights struct {
	// labels are in ascending order. Features share such lists, which
	// therefore never change.
	labels []Label
	// values holds the weight for each of the labels, and after these, in a
	// table with variances, the variance for each.
	values []float64
}

// value is a weight and its variance, which is 0 in a table without variances.
type value struct{ weight, variance float64 }

func (v value) plus(w value) value { return value{v.weight + w.weight, v.variance + w.variance} }

// find returns the index of a label, or where to insert it if there is none.
func (w *weights) find(l Label) (i int, ok bool) {
	if w.direct(l) {
		return int(l), true
	}
	return slices.BinarySearch(w.labels[:min(len(w.labels), int(l))], l)
}

// direct reports whether a label's index equals its number, as it does if the feature also has all
// earlier labels. This common case is short enough for the compiler to inline it as training's fast
// path.
func (w *weights) direct(l Label) bool { return int(l) < len(w.labels) && w.labels[l] == l }

func (w *weights) at(i int) value {
	if n := len(w.labels); n < len(w.values) {
		return value{w.values[i], w.values[n+i]}
	}
	return value{weight: w.values[i]}
}

func (w *weights) setAt(i int, v value) {
	w.values[i] = v.weight
	if n := len(w.labels); n < len(w.values) {
		w.values[n+i] = v.variance
	}
}

// get returns the value for a label, or zeros if it has none.
func (w *weights) get(l Label) (v value, ok bool) {
	i, ok := w.find(l)
	if ok {
		v = w.at(i)
	}
	return v, ok
}

// clone returns an independent copy.
func (w *weights) clone() weights { return weights{w.labels, slices.Clone(w.values)} }

// remove removes the value for a label, if it has one.
func (w *weights) remove(l Label) {
	i, ok := w.find(l)
	if !ok {
		return
	}
	n := len(w.labels)
	if n == 1 {
		*w = weights{}
		return
	}
	if n < len(w.values) {
		w.values = slices.Delete(w.values, n+i, n+i+1)
	}
	w.values = slices.Delete(w.values, i, i+1)
	w.labels = slices.Concat(w.labels[:i], w.labels[i+1:])
}

// From manyLabels labels on, a feature gets spare capacity, so that adding a label does not copy
// all weights each time.
const manyLabels = 256

// insert inserts a label at index i, with weight 0 and variance 1.
func (t *Linear) insert(w *weights, i int, l Label) {
	n := len(w.labels)
	values, size := w.values, t.width*(n+1)
	if cap(values) < size {
		room := size
		if n >= manyLabels {
			room += size / 8
		}
		values = make([]float64, len(w.values), room)
		copy(values, w.values)
	}
	values = values[:size]
	for k := t.width - 1; k >= 0; k-- {
		copy(values[k*(n+1)+i+1:(k+1)*(n+1)], values[k*n+i:(k+1)*n])
		copy(values[k*(n+1):], values[k*n:k*n+i])
		values[k*(n+1)+i] = float64(k)
	}
	*w = weights{t.labelsWith(w.labels, i, l), values}
}

// labelsWith returns a list of labels with another one inserted at index i.
func (t *Linear) labelsWith(labels []Label, i int, l Label) []Label {
	n := len(labels)
	if int(l) == n && i == n || i < n && int(labels[n-1]) == n {
		return t.first(n + 1)
	}
	longer := make([]Label, n+1)
	copy(longer, labels[:i])
	longer[i] = l
	copy(longer[i+1:], labels[i:])
	return longer
}

// first returns the labels 0 to n-1.
func (t *Linear) first(n int) []Label {
	for len(t.firstLabels) < n {
		t.firstLabels = append(t.firstLabels, Label(len(t.firstLabels)))
	}
	return t.firstLabels[:n]
}

// set assigns the value for a label.
func (t *Linear) set(w *weights, l Label, v value) {
	i, ok := w.find(l)
	if !ok {
		t.insert(w, i, l)
	}
	w.setAt(i, v)
}
