// Code generated from the service table by internal/generate; DO NOT EDIT.

package client

import "context"

// Common has the methods of all services.
type Common struct {
	client  *Client
	service string
	name    string // of the cluster
}

// GetConfig returns the configuration.
//
//   - config: the configuration's JSON text, as it was given
func (s Common) GetConfig(ctx context.Context) (config string, err error) {
	return call(ctx, s, "get_config", always, s.encoder(0), (*decoder).String)
}

// Save saves the model to a file on each server.
//
//   - id: a name for the file, of printable ASCII characters without a slash
//   - paths: the path of the file on each server
func (s Common) Save(ctx context.Context, id string) (paths map[string]string, err error) {
	e := s.encoder(1)
	e.string(id)
	return call(ctx, s, "save", ifNotSent, e, func(d *decoder) map[string]string { return decodeMap(d, (*decoder).String) })
}

// Load replaces the model by the one that was last saved with an id.
//
//   - id: the name given to save
func (s Common) Load(ctx context.Context, id string) error {
	e := s.encoder(1)
	e.string(id)
	return s.do(ctx, "load", ifNotSent, e)
}

// GetStatus returns the state of each server: its version, options, memory and model.
//
//   - status: for each server, its values by name
func (s Common) GetStatus(ctx context.Context) (status map[string]map[string]string, err error) {
	return call(ctx, s, "get_status", always, s.encoder(0), func(d *decoder) map[string]map[string]string {
		return decodeMap(d, func(d *decoder) map[string]string { return decodeMap(d, (*decoder).String) })
	})
}
