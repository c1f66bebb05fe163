package activity

import "time"

// ChallengerSuffix is appended to a model's name to form the name by which users know its challenger.
const ChallengerSuffix = "@challenger"

// Version is what users see of an archived version of a model.
type Version struct {
	Number   uint64             `json:"version"`
	Time     time.Time          `json:"time"` // the version contains no update after this time
	Examples uint64             `json:"examples"`
	Size     int64              `json:"size"`
	Quality  map[string]float64 `json:"quality,omitempty"`
	// Cause is the command before which the version was kept, or versions.Scheduled.
	Cause string `json:"cause,omitempty"`
	// After is the command that created the model, if the version was kept only because the model had no version yet.
	// It is AfterFile for an imported version.
	After string `json:"after,omitempty"`
	// Discarded is set if the present model does not descend from the version. It is not stored.
	Discarded bool `json:"discarded,omitempty"`
}

// AfterFile is Version.After for an imported version.
const AfterFile = "file"

// Imported reports whether the version came from a file passed to a rollback or at startup. Such a version was not the
// served model at its Time, and has no ancestors.
func (v Version) Imported() bool { return v.After == AfterFile }

// When returns the local time of a version. It is rounded up, so that it is not before the version.
func (v Version) When() string { return v.Time.Add(time.Second - 1).Local().Format(time.DateTime) }

// Replacement records that the served model was replaced by another, as by a load, a clear or a rollback.
type Replacement struct {
	Time time.Time `json:"time"`
	// Cause is the command that has replaced the model, such as "rollback". It is empty for the first model of a history.
	Cause string `json:"cause,omitempty"`
	// From is the number of the version to which a rollback has returned. It is 0 for other causes, and for a file that
	// could not become a version because the disk had no room.
	From uint64 `json:"from,omitempty"`
	// Model and Epoch together identify the new model. Model is the id of the wanted model, which a promotion changes.
	// A standalone server has none.
	Model string `json:"model,omitempty"`
	Epoch uint64 `json:"epoch"`
}
