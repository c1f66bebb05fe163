package backup

import (
	"context"
	"errors"
	"fmt"

	"go.etcd.io/etcd/server/v3/lease"
	"go.etcd.io/etcd/server/v3/storage/backend"
	"go.etcd.io/etcd/server/v3/storage/mvcc"
	"go.uber.org/zap"
)

// EditKeys sets the keys that change returns in a database that ExtractDatabase has written. change can read any
// key, whose value is empty if it does not exist.
func EditKeys(ctx context.Context, database string, change func(get func(key string) []byte) (map[string][]byte, error)) error {
	return withStore(database, func(store mvcc.KV) error {
		var unreadable error
		values, err := change(func(key string) []byte {
			found, err := store.Range(ctx, []byte(key), nil, mvcc.RangeOptions{})
			unreadable = errors.Join(unreadable, err)
			if err != nil || len(found.KVs) == 0 {
				return nil
			}
			return found.KVs[0].Value
		})
		if err := errors.Join(unreadable, err); err != nil {
			return err
		}

		for key, value := range values {
			store.Put([]byte(key), value, lease.NoLease)
		}
		store.Commit()
		return nil
	})
}

// DeleteChildren deletes the nodes below path in a database that ExtractDatabase has written. They must have no children.
func DeleteChildren(database, path string) error {
	return withStore(database, func(store mvcc.KV) error {
		store.DeleteRange([]byte(path+"/"), []byte(path+string('/'+1)))
		store.Commit()
		return nil
	})
}

func withStore(database string, f func(mvcc.KV) error) (err error) {
	defer func() {
		if damage := recover(); damage != nil { // etcd's storage reports damage by panicking
			err = fmt.Errorf("the database in the backup is damaged: %v", damage)
		}
	}()
	b := backend.NewDefaultBackend(zap.NewNop(), database)
	defer func() { err = errors.Join(err, b.Close()) }()
	store := mvcc.NewStore(zap.NewNop(), b, &lease.FakeLessor{}, mvcc.StoreConfig{})
	defer func() { err = errors.Join(err, store.Close()) }()
	return f(store)
}
