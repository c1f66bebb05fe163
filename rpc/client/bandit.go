// Code generated from the service table by internal/generate; DO NOT EDIT.

package client

import "context"

// Bandit chooses among alternatives and converges on the one with the best rewards.
type Bandit struct{ Common }

// Bandit returns the methods of bandit servers. The name is that of their cluster;
// a server outside of a cluster accepts any.
func (c *Client) Bandit(name string) Bandit { return Bandit{Common{c, "bandit", name}} }

// RegisterArm adds an arm, an alternative to choose from.
//
//   - armID: the arm's name
//   - added: whether the arm is new
func (s Bandit) RegisterArm(ctx context.Context, armID string) (added bool, err error) {
	e := s.encoder(1)
	e.string(armID)
	return call(ctx, s.Common, "register_arm", ifNotSent, e, (*decoder).Bool)
}

// DeleteArm deletes an arm and what is known about it.
//
//   - armID: the arm's name
//   - deleted: whether there was such an arm
func (s Bandit) DeleteArm(ctx context.Context, armID string) (deleted bool, err error) {
	e := s.encoder(1)
	e.string(armID)
	return call(ctx, s.Common, "delete_arm", ifNotSent, e, (*decoder).Bool)
}

// Choose chooses an arm for a context, and keeps both for the method reward; needs the method adaptive.
//
//   - data: the context: what is known about the situation, such as the visitor
//   - choice: the arm and the id for the method reward
func (s Bandit) Choose(ctx context.Context, data Datum) (choice Choice, err error) {
	e := s.encoder(1)
	e.datum(data)
	return call(ctx, s.Common, "choose", ifNotSent, e, (*decoder).choice)
}

// ChooseAmong chooses like choose, but among the arms that are available.
//
//   - data: the context
//   - armIds: the available arms, which must be registered
//   - choice: the arm and the id for the method reward
func (s Bandit) ChooseAmong(ctx context.Context, data Datum, armIds ...string) (choice Choice, err error) {
	e := s.encoder(2)
	e.datum(data)
	encodeList(e, armIds, (*encoder).string)
	return call(ctx, s.Common, "choose_among", ifNotSent, e, (*decoder).choice)
}

// Reward reports the reward of a choice, and learns from it.
//
//   - id: the id that choose returned, which is valid once, by default for ten minutes
//   - reward: the reward
//   - learned: false if the arm has been deleted since
func (s Bandit) Reward(ctx context.Context, id string, reward float64) (learned bool, err error) {
	e := s.encoder(2)
	e.string(id)
	e.double(reward)
	return call(ctx, s.Common, "reward", ifNotSent, e, (*decoder).Bool)
}

// Train learns from choices whose rewards are known; needs the method adaptive.
//
//   - data: the choices
//   - trained: how many were learned
func (s Bandit) Train(ctx context.Context, data ...RewardedDatum) (trained int, err error) {
	e := s.encoder(1)
	encodeList(e, data, (*encoder).rewardedDatum)
	return call(ctx, s.Common, "train", ifNotSent, e, (*decoder).integer)
}

// SelectArm chooses an arm for a player.
//
//   - playerID: the player: whatever has its own best arm, such as a site or a country
//   - armID: the arm chosen
func (s Bandit) SelectArm(ctx context.Context, playerID string) (armID string, err error) {
	e := s.encoder(1)
	e.string(playerID)
	return call(ctx, s.Common, "select_arm", ifNotSent, e, (*decoder).String)
}

// RegisterReward reports the reward that an arm brought for a player.
//
//   - playerID: the player: whatever has its own best arm, such as a site or a country
//   - armID: the arm's name
//   - reward: the reward
//   - registered: whether the reward was counted
func (s Bandit) RegisterReward(ctx context.Context, playerID string, armID string, reward float64) (registered bool, err error) {
	e := s.encoder(3)
	e.string(playerID)
	e.string(armID)
	e.double(reward)
	return call(ctx, s.Common, "register_reward", ifNotSent, e, (*decoder).Bool)
}

// GetArmInfo returns what is known about each arm for a player.
//
//   - playerID: the player: whatever has its own best arm, such as a site or a country
//   - arms: the trials and the weight of each arm
func (s Bandit) GetArmInfo(ctx context.Context, playerID string) (arms map[string]ArmInfo, err error) {
	e := s.encoder(1)
	e.string(playerID)
	return call(ctx, s.Common, "get_arm_info", always, e, func(d *decoder) map[string]ArmInfo { return decodeMap(d, (*decoder).armInfo) })
}

// GetArms returns all arms, with the results of all players and contexts.
//
//   - arms: the trials and the weight of each arm
func (s Bandit) GetArms(ctx context.Context) (arms map[string]ArmTotal, err error) {
	return call(ctx, s.Common, "get_arms", always, s.encoder(0), func(d *decoder) map[string]ArmTotal { return decodeMap(d, (*decoder).armTotal) })
}

// Reset deletes what is known about the arms for a player.
//
//   - playerID: the player: whatever has its own best arm, such as a site or a country
//   - deleted: whether anything was known
func (s Bandit) Reset(ctx context.Context, playerID string) (deleted bool, err error) {
	e := s.encoder(1)
	e.string(playerID)
	return call(ctx, s.Common, "reset", ifNotSent, e, (*decoder).Bool)
}

// GetEvaluation returns the rewards of all players, in total and over time.
//
//   - evaluation: how good the answers were
func (s Bandit) GetEvaluation(ctx context.Context) (evaluation BanditEvaluation, err error) {
	return call(ctx, s.Common, "get_evaluation", always, s.encoder(0), (*decoder).banditEvaluation)
}

// GetColumns returns what the keys of the data mean to the model; needs edition 2 or later.
//
//   - columns: the columns in the order of their keys
func (s Bandit) GetColumns(ctx context.Context) (columns []Column, err error) {
	return call(ctx, s.Common, "get_columns", always, s.encoder(0), func(d *decoder) []Column { return decodeList(d, (*decoder).column) })
}

// Clear deletes all arms and players.
func (s Bandit) Clear(ctx context.Context) error {
	return s.do(ctx, "clear", ifNotSent, s.encoder(0))
}
