package points

// Compact forgets the features that no row has, and builds the index again. It takes as long as storing all rows.
func (c *Column) Compact() {
	c.dropIndexes()
	c.renumberFeatures()
	c.maintain()
}
