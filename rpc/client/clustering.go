// Code generated from the service table by internal/generate; DO NOT EDIT.

package client

import "context"

// Clustering finds groups of similar data.
type Clustering struct{ Common }

// Clustering returns the methods of clustering servers. The name is that of their cluster;
// a server outside of a cluster accepts any.
func (c *Client) Clustering(name string) Clustering { return Clustering{Common{c, "clustering", name}} }

// Push adds points to the clusters.
//
//   - points: the points
func (s Clustering) Push(ctx context.Context, points ...Point) error {
	e := s.encoder(1)
	encodeList(e, points, (*encoder).point)
	return s.do(ctx, "push", ifNotSent, e)
}

// GetRevision returns how many times the points have been clustered.
//
//   - revision: the number of times
func (s Clustering) GetRevision(ctx context.Context) (revision int, err error) {
	return call(ctx, s.Common, "get_revision", always, s.encoder(0), (*decoder).integer)
}

// GetCoreMembers returns the members of each cluster with their data.
//
//   - clusters: for each cluster, its members
func (s Clustering) GetCoreMembers(ctx context.Context) (clusters [][]WeightedPoint, err error) {
	return call(ctx, s.Common, "get_core_members", always, s.encoder(0), func(d *decoder) [][]WeightedPoint {
		return decodeList(d, func(d *decoder) []WeightedPoint { return decodeList(d, (*decoder).weightedPoint) })
	})
}

// GetCoreMembersLight returns the members of each cluster by their ids.
//
//   - clusters: for each cluster, its members
func (s Clustering) GetCoreMembersLight(ctx context.Context) (clusters [][]WeightedID, err error) {
	return call(ctx, s.Common, "get_core_members_light", always, s.encoder(0), func(d *decoder) [][]WeightedID {
		return decodeList(d, func(d *decoder) []WeightedID { return decodeList(d, (*decoder).weightedID) })
	})
}

// GetKCenter returns the center of each cluster.
//
//   - centers: the centers, in the order of the clusters
func (s Clustering) GetKCenter(ctx context.Context) (centers []Datum, err error) {
	return call(ctx, s.Common, "get_k_center", always, s.encoder(0), func(d *decoder) []Datum { return decodeList(d, (*decoder).datum) })
}

// GetNearestCluster returns the number of the cluster nearest to a datum, and its distance.
//
//   - point: the datum
//   - nearest: the cluster and the distance
func (s Clustering) GetNearestCluster(ctx context.Context, point Datum) (nearest ClusterDistance, err error) {
	e := s.encoder(1)
	e.datum(point)
	return call(ctx, s.Common, "get_nearest_cluster", always, e, (*decoder).clusterDistance)
}

// GetNearestCenter returns the cluster center nearest to a datum.
//
//   - point: the datum
//   - center: the center
func (s Clustering) GetNearestCenter(ctx context.Context, point Datum) (center Datum, err error) {
	e := s.encoder(1)
	e.datum(point)
	return call(ctx, s.Common, "get_nearest_center", always, e, (*decoder).datum)
}

// GetNearestMembers returns the members of the cluster nearest to a datum, with their data.
//
//   - point: the datum
//   - members: the members
func (s Clustering) GetNearestMembers(ctx context.Context, point Datum) (members []WeightedPoint, err error) {
	e := s.encoder(1)
	e.datum(point)
	return call(ctx, s.Common, "get_nearest_members", always, e, func(d *decoder) []WeightedPoint { return decodeList(d, (*decoder).weightedPoint) })
}

// GetNearestMembersLight returns the members of the cluster nearest to a datum, by their ids.
//
//   - point: the datum
//   - members: the members
func (s Clustering) GetNearestMembersLight(ctx context.Context, point Datum) (members []WeightedID, err error) {
	e := s.encoder(1)
	e.datum(point)
	return call(ctx, s.Common, "get_nearest_members_light", always, e, func(d *decoder) []WeightedID { return decodeList(d, (*decoder).weightedID) })
}

// GetColumns returns what the keys of the data mean to the model; needs edition 2 or later.
//
//   - columns: the columns in the order of their keys
func (s Clustering) GetColumns(ctx context.Context) (columns []Column, err error) {
	return call(ctx, s.Common, "get_columns", always, s.encoder(0), func(d *decoder) []Column { return decodeList(d, (*decoder).column) })
}

// Clear deletes all points and clusters.
func (s Clustering) Clear(ctx context.Context) error {
	return s.do(ctx, "clear", ifNotSent, s.encoder(0))
}
