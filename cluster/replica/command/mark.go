package command

import (
	"encoding/binary"
	"fmt"
)

// Mark is what a command of KindMark asks of every replica. It is the one byte of the payload; a plain mark has none.
type Mark uint8

// The marks. All but the plain one are written only in groups of several members.
const (
	MarkPlain     Mark = iota // nothing
	MarkCut                   // remove everything up to here from log and older images
	MarkQuickHash             // compare the hash that the state machine keeps as it goes
	MarkStateHash             // compare that, and the hash of the whole state
)

// Payload returns the payload of the mark's command.
func (m Mark) Payload() []byte {
	if m == MarkPlain {
		return nil
	}
	return []byte{byte(m)}
}

// DecodeMark reads the payload of a command of KindMark. The error wraps ErrVersion.
func DecodeMark(payload []byte) (Mark, error) {
	if len(payload) == 0 {
		return MarkPlain, nil
	}
	if len(payload) > 1 || Mark(payload[0]) > MarkStateHash {
		return 0, fmt.Errorf("%w: mark %d with %d bytes", ErrVersion, payload[0], len(payload))
	}
	return Mark(payload[0]), nil
}

// PeekMark returns the mark of an encoded entry without verifying it, and MarkPlain for all other entries.
func PeekMark(entry []byte) Mark {
	if len(entry) != headerSize+1+sumSize || entry[offVersion] != Version || entry[offKind] != KindMark {
		return MarkPlain
	}
	return Mark(entry[headerSize])
}

// PeekCommitIndex returns the commit index of an encoded entry, of a list that of its first command, without verifying it. It is 0
// for an entry of an unknown format.
func PeekCommitIndex(entry []byte) uint64 {
	if len(entry) > listHeader+listLength && entry[offVersion] == ListVersion {
		entry = entry[listHeader+listLength:]
	}
	if len(entry) < headerSize || entry[offVersion] != Version {
		return 0
	}
	return binary.LittleEndian.Uint64(entry[offCommit:])
}
