package evaluation

import "github.com/jubatus/jubatus-go/learner/engine/config"

// Member is the member of configurations that turns evaluation off.
const Member = "evaluate"

// Read reads whether evaluation is on, and returns the configuration without that member.
func Read(cfg *config.Value) (on bool, rest *config.Value, err error) {
	r := config.ReadLenient(cfg, "")
	on, given := r.OptBool(Member)
	if err := r.Err(); err != nil {
		return false, nil, err
	}
	return on || !given, cfg.Without(Member), nil
}
