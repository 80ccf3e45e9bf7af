package replica

import (
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"

	"github.com/zeebo/xxh3"

	"github.com/musterdb/muster/cluster/replica/command"
)

// A manifest is written after its state file is durable; an image exists if
// and only if its manifest does.
const (
	manifestMagic   = "MUSTMAN1"
	manifestVersion = 2                           // a manifest without parts has version 1
	manifestFixed   = 8 + 4 + 4 + 8*6 + 4 + 4 + 8 // up to the name
	maxNameLen      = 64
	maxConfigLen    = 64 << 10
	maxManifest     = manifestFixed + maxNameLen + maxConfigLen + maxPartList + 4
	maxPartList     = 256 << 20
	partFixed       = 1 + 8*5 // an entry of that list without its name
)

var errManifest = errors.New("manifest is not readable")

// manifest describes one image.
type manifest struct {
	group        string
	index        uint64 // raft's label: last log index the image covers
	term         uint64 // term of that entry
	fsmIndex     uint64 // last index the state machine had seen, ≤ index
	stamp        int64  // group clock at the image, ms
	configIndex  uint64 // log index of config
	config       []byte // raft configuration, as raft encodes it
	stateSummary        // of the state file

	parts []storedPart // in the order of the stream
}

// size returns the bytes of the whole image.
func (m *manifest) size() uint64 {
	size := m.bytes
	for _, p := range m.parts {
		size += p.Bytes
	}
	return size
}

func (m *manifest) encode() []byte {
	le := binary.LittleEndian
	b := make([]byte, 0, manifestFixed+len(m.group)+len(m.config)+4)
	b = append(b, manifestMagic...)
	version := uint32(1)
	if len(m.parts) > 0 {
		version = manifestVersion
	}
	b = le.AppendUint32(b, version)
	b = le.AppendUint32(b, uint32(len(m.group)))
	for _, v := range []uint64{m.index, m.term, m.fsmIndex, uint64(m.stamp), m.configIndex, m.bytes} {
		b = le.AppendUint64(b, v)
	}
	b = le.AppendUint32(b, m.frames)
	b = le.AppendUint32(b, uint32(len(m.config)))
	b = le.AppendUint64(b, m.root)
	b = append(b, m.group...)
	b = append(b, m.config...)
	for _, p := range m.parts {
		b = append(b, byte(len(p.Name)))
		for _, v := range []uint64{p.Offset, p.Bytes, p.Root, p.Sum.Hi, p.Sum.Lo} {
			b = le.AppendUint64(b, v)
		}
		b = append(b, p.Name...)
	}
	return le.AppendUint32(b, crc32.Checksum(b, castagnoli))
}

func decodeManifest(b []byte) (*manifest, error) {
	le := binary.LittleEndian
	if len(b) < manifestFixed+4 || len(b) > maxManifest {
		return nil, fmt.Errorf("%w: %d bytes", errManifest, len(b))
	}
	// The checksum comes before the version, so that damage is not reported as the work of a newer program.
	body := b[:len(b)-4]
	sum := le.Uint32(b[len(b)-4:])
	if got := crc32.Checksum(body, castagnoli); got != sum {
		return nil, fmt.Errorf("%w: checksum is %08x, stored %08x", errManifest, got, sum)
	}
	if string(body[:8]) != manifestMagic {
		return nil, fmt.Errorf("%w: it begins with %q", errManifest, body[:8])
	}
	version := le.Uint32(body[8:])
	if version == 0 || version > manifestVersion {
		return nil, fmt.Errorf("%w: the manifest has version %d, this program knows %d", command.ErrVersion, version, manifestVersion)
	}
	nameLen := uint64(le.Uint32(body[12:]))
	configLen := uint64(le.Uint32(body[68:]))
	end := manifestFixed + nameLen + configLen
	if nameLen > maxNameLen || end > uint64(len(body)) || (version == 1) != (end == uint64(len(body))) {
		return nil, fmt.Errorf("%w: lengths %d and %d do not fit %d bytes", errManifest, nameLen, configLen, len(body))
	}
	parts, err := decodeParts(body[end:], le.Uint64(body[56:]))
	if err != nil {
		return nil, err
	}
	return &manifest{
		index: le.Uint64(body[16:]), term: le.Uint64(body[24:]), fsmIndex: le.Uint64(body[32:]),
		stamp: int64(le.Uint64(body[40:])), configIndex: le.Uint64(body[48:]),
		stateSummary: stateSummary{bytes: le.Uint64(body[56:]), frames: le.Uint32(body[64:]), root: le.Uint64(body[72:])},
		group:        string(body[manifestFixed : manifestFixed+nameLen]),
		config:       append([]byte(nil), body[manifestFixed+nameLen:end]...),
		parts:        parts,
	}, nil
}

func decodeParts(list []byte, stateBytes uint64) (parts []storedPart, _ error) {
	le := binary.LittleEndian
	offset := uint64(0)
	for len(list) > 0 {
		size := partFixed + int(list[0])
		if len(list) < size {
			return nil, fmt.Errorf("%w: part %d is cut off", errManifest, len(parts))
		}
		p := storedPart{
			Name: string(list[partFixed:size]), Offset: le.Uint64(list[1:]), Bytes: le.Uint64(list[9:]), Root: le.Uint64(list[17:]),
			Sum: xxh3.Uint128{Hi: le.Uint64(list[25:]), Lo: le.Uint64(list[33:])},
		}
		if !partName.MatchString(p.Name) || p.Offset < offset || p.Offset > stateBytes {
			return nil, fmt.Errorf("%w: it has a part %q at offset %d", errManifest, p.Name, p.Offset)
		}
		offset = p.Offset
		parts = append(parts, p)
		list = list[size:]
	}
	return parts, nil
}
