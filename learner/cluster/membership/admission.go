package membership

import (
	"github.com/jubatus/jubatus-go/coord/records/changes"
	"github.com/jubatus/jubatus-go/coord/records/manifest"
)

// Admission decides which models a master may use, given one reading of the cluster's record. If a method returns a non-nil
// manifest, the caller must store it with a compare-and-swap against that reading.
type Admission interface {
	// Check returns nil if servers may use a model, and otherwise ErrEpoch or ErrLowWaterMark.
	Check(v changes.ModelVersion) error
	// Strict reports whether a MIX needs at least one diff from a model that Check accepts.
	Strict() bool
	// LowWaterMark returns the changes that every admissible model contains.
	LowWaterMark() changes.LowWaterMark
	// Start decides whether a server may use its model although there is no other server.
	Start(own changes.ModelVersion) (*manifest.Manifest, error)
	// Adopt decides whether a server may replace its model by other, which is nil if its version is unknown. Writing the record
	// back keeps masters from raising the low-water mark above other meanwhile.
	Adopt(own changes.ModelVersion, joined bool, other *changes.ModelVersion) (Adoption, error)
	// Raise returns the manifest with kept added to its low-water mark, or nil if nothing changes.
	Raise(kept changes.LowWaterMark) *manifest.Manifest
}

// Adoption is what a server does before it takes another model.
type Adoption struct {
	Write   *manifest.Manifest
	Aside   bool // keep the present model, which has changes that the other lacks
	Forever bool // never delete the kept model, because no journal may have those changes
}

// Managed is the admission of a cluster with a manifest.
type Managed struct {
	Manifest manifest.Manifest
	Dormant  bool // see manifest.Manifest.Dormant
}

// Check implements Admission. A model without a name has never been in a MIX.
func (a Managed) Check(v changes.ModelVersion) error {
	switch {
	case v.Epoch != a.Manifest.Epoch.Number:
		return ErrEpoch
	case !a.Manifest.Admits(v), v.Name == 0 && a.Dormant:
		return ErrLowWaterMark
	}
	return nil
}

// Strict implements Admission.
func (Managed) Strict() bool { return true }

// LowWaterMark implements Admission.
func (a Managed) LowWaterMark() changes.LowWaterMark { return a.Manifest.LegacyLowWaterMark() }

// Start implements Admission.
func (a Managed) Start(own changes.ModelVersion) (*manifest.Manifest, error) {
	return nil, a.Check(own)
}

// Adopt implements Admission.
func (a Managed) Adopt(own changes.ModelVersion, joined bool, other *changes.ModelVersion) (Adoption, error) {
	if own.Epoch != a.Manifest.Epoch.Number {
		return Adoption{}, ErrEpoch
	}
	if err := prefer(a, own, joined, other); err != nil {
		return Adoption{}, err
	}
	// After a MIX that has reached only some servers, the others replay what they have contributed.
	aside := !other.Covers(changes.LowWaterMark{Epoch: own.Epoch, Changes: own.Changes})
	return Adoption{&a.Manifest, aside, !a.Manifest.Admits(own)}, nil
}

// Raise implements Admission.
func (a Managed) Raise(kept changes.LowWaterMark) *manifest.Manifest {
	if kept.Epoch != a.Manifest.Epoch.Number {
		return nil
	}
	return raise(a.Manifest, kept)
}

// Unmanaged is the admission of a cluster without a manifest: with ZooKeeper, or with older processes. Its record is only a
// low-water mark. The zero value is for a server without a state directory, which cannot know which changes are missing, and so
// admits every model and writes nothing.
type Unmanaged struct {
	Record manifest.Manifest
	Disk   bool
	Config string // the server's configuration, which every write records
}

// Check implements Admission.
func (a Unmanaged) Check(v changes.ModelVersion) error {
	if !v.Covers(a.LowWaterMark()) {
		return ErrLowWaterMark
	}
	return nil
}

// Strict implements Admission. The diffs of the original's servers have no model version.
func (Unmanaged) Strict() bool { return false }

// LowWaterMark implements Admission.
func (a Unmanaged) LowWaterMark() changes.LowWaterMark { return a.Record.LegacyLowWaterMark() }

// Start implements Admission.
func (a Unmanaged) Start(own changes.ModelVersion) (*manifest.Manifest, error) {
	if err := a.Check(own); err != nil || a.Record.Epoch.Config == a.Config {
		return nil, err
	}
	return a.write(&a.Record), nil
}

// Adopt implements Admission.
func (a Unmanaged) Adopt(own changes.ModelVersion, joined bool, other *changes.ModelVersion) (Adoption, error) {
	if !a.Disk || other == nil {
		return Adoption{}, nil
	}
	return Adoption{Write: a.write(&a.Record)}, prefer(a, own, joined, other)
}

// Raise implements Admission. A low-water mark with a later epoch excludes the models of servers that are away.
func (a Unmanaged) Raise(kept changes.LowWaterMark) *manifest.Manifest {
	return a.write(raise(a.Record, kept))
}

func (a Unmanaged) write(next *manifest.Manifest) *manifest.Manifest {
	if next == nil || !a.Disk {
		return nil
	}
	next.Epoch.Config = a.Config
	return next
}

// prefer returns nil if the other model is admissible, and not worse than the server's own.
func prefer(a Admission, own changes.ModelVersion, joined bool, other *changes.ModelVersion) error {
	err := ErrLowWaterMark
	if other != nil {
		err = a.Check(*other)
	}
	otherMayPrevail := err == nil && (other.Newer(own) || other.Rivals(own))
	if joined && a.Check(own) == nil && !otherMayPrevail {
		return ErrNotNewer
	}
	return err
}

func raise(m manifest.Manifest, kept changes.LowWaterMark) *manifest.Manifest {
	if (changes.ModelVersion{Epoch: m.Epoch.Number, Changes: m.LowWaterMark}).Covers(kept) {
		return nil
	}
	m = m.Raise(kept.Epoch, kept.Changes)
	return &m
}
