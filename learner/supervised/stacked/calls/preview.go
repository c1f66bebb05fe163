package calls

// preview lets the model answer a sample of the block, before it is shuffled or learned.
func (c *training[H, S]) preview() error {
	c.last = example{}
	weighty := 0
	for _, x := range c.examples {
		if x.weighty {
			weighty++
			c.last = x
		}
	}
	c.held = &c.answers
	c.call.RLock()
	c.handlers.Evaluation.Plan(c.held, weighty)
	c.call.Unlock()
	var next, passed int // the index of an example, and the number of weighty ones before it
	return c.held.Ask(func(wanted int) error {
		for ; passed <= wanted; next++ {
			if c.examples[next].weighty {
				passed++
			}
		}
		head, row, err := c.load(c.examples[next-1], &c.spare)
		if err != nil {
			return err
		}
		c.call.RLock()
		defer c.call.Unlock()
		row = c.borrow(row)
		row.Batch = uint64(c.length)
		c.model.Preview(c.held, head, row, &c.scratch)
		return nil
	})
}
