package bandit

import (
	"fmt"
	"slices"

	"github.com/jubatus/jubatus-go/learner/engine/finite"
)

// DropUnusable removes a player's pulls of an arm from a loaded model if the sum of their
// rewards is not finite or too large, and describes them.
func (b *Bandit) DropUnusable() (dropped []string) {
	for _, player := range b.players.IDs() {
		parts := b.players.Parts(b.players.Find([]byte(player)))
		for i := range parts {
			for _, c := range slices.Clone(parts[i].cells) {
				if !finite.Ok(c.weight) {
					parts[i].remove(c.arm)
					dropped = append(dropped, fmt.Sprintf("the rewards (%v) of the arm %.100q for the player %.100q", c.weight, b.arms.list[c.arm].name, player))
				}
			}
		}
	}
	return dropped
}
