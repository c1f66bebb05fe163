package cells

import (
	"encoding/binary"
	"hash/crc32"
	"testing"
)

func ramp() (s Sketch) {
	for i := range s {
		s[i] = float32(i%37-18) / 7
	}
	return s
}

// Model files have the centers of cells, so sketches must never change. The checksum is that of release 1.6.0.
func TestTheRotationIsFixed(t *testing.T) {
	s := ramp()
	s.Rotate(3)
	encoded, err := binary.Append(nil, binary.LittleEndian, s)
	if got := crc32.ChecksumIEEE(encoded); err != nil || got != 0xae8985cc {
		t.Errorf("the checksum is %#x, %v", got, err)
	}
}

func BenchmarkRotate(b *testing.B) {
	s := ramp()
	for b.Loop() {
		s.Rotate(1)
	}
}
