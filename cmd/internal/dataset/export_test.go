package dataset

const MaxDocument = maxDocument

// WithLabel returns the options for a file in the folder of a label.
func (o Options) WithLabel(label string) Options {
	o.label = label
	return o
}
