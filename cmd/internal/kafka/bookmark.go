package kafka

import (
	"hash/crc32"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/jubatus/jubatus-go/rpc/wire/positions"
)

// bookmarkOf describes a record that a consumer group has read. The group may be empty.
func bookmarkOf(r *kgo.Record, group string) positions.Bookmark {
	return positions.Bookmark{Offset: r.Offset, Time: r.Timestamp.UnixMilli(), Checksum: recordChecksum(r), Group: groupChecksum(group)}
}

// isBookmarked reports whether a record has the timestamp and the content of a bookmark, whatever its offset.
func isBookmarked(r *kgo.Record, b positions.Bookmark) bool {
	return r.Timestamp.UnixMilli() == b.Time && recordChecksum(r) == b.Checksum
}

func recordChecksum(r *kgo.Record) uint32 {
	return crc32.Update(crc32.ChecksumIEEE(r.Key), crc32.IEEETable, r.Value)
}

func groupChecksum(group string) uint32 { return crc32.ChecksumIEEE([]byte(group)) }
