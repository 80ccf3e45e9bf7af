package command

import (
	"encoding/binary"
	"fmt"
	"hash/crc32"
	"slices"
)

// A list is its version, three zero bytes and the number of commands (u32), then for each command its length (u32)
// and its encoding, and at last a checksum of all that.
const (
	listHeader = 8
	listLength = 4
)

// ListOverhead is how many bytes a command takes in a list beside its payload, never fewer.
const ListOverhead = listLength + headerSize + producerSize + sumSize

// AppendList appends an entry of several commands, which take effect in their order. Together with their overhead
// they may be as large as the payload of one.
func AppendList(dst []byte, list []Command) ([]byte, error) {
	size := 0
	for i := range list {
		size += len(list[i].Payload) + ListOverhead
	}
	if size > MaxPayload {
		return dst, fmt.Errorf("%w: a list of %d bytes, the limit is %d per log entry", ErrTooLarge, size, MaxPayload)
	}
	start := len(dst)
	dst = append(dst, ListVersion, 0, 0, 0)
	dst = binary.LittleEndian.AppendUint32(dst, uint32(len(list)))
	for i := range list {
		dst = binary.LittleEndian.AppendUint32(dst, uint32(list[i].Size()))
		var err error
		dst, err = list[i].Append(dst)
		if err != nil {
			return dst[:start], err
		}
	}
	return binary.LittleEndian.AppendUint32(dst, crc32.Checksum(dst[start:], castagnoli)), nil
}

// DecodeAll reads the commands of an entry as Decode reads one.
func DecodeAll(b []byte) ([]Command, error) { return DecodeAllIn(nil, b) }

// DecodeAllIn is DecodeAll with the commands in the memory of spare, if that is enough. It must hold zero commands only.
func DecodeAllIn(spare []Command, b []byte) ([]Command, error) {
	if len(b) == 0 || b[offVersion] != ListVersion {
		one := slices.Grow(spare[:0], 1)[:1]
		return one, one[0].decode(b)
	}
	if len(b) < listHeader+sumSize {
		return nil, fmt.Errorf("%w: a list of %d bytes", ErrMalformed, len(b))
	}
	body := b[:len(b)-sumSize]
	if got, want := crc32.Checksum(body, castagnoli), binary.LittleEndian.Uint32(b[len(body):]); got != want {
		return nil, fmt.Errorf("%w: computed %08x, stored %08x", ErrChecksum, got, want)
	}
	// The count is bounded by the bytes that are present before memory is allocated for it.
	n := binary.LittleEndian.Uint32(body[4:])
	rest := body[listHeader:]
	if body[1]|body[2]|body[3] != 0 || n == 0 || int64(n) > int64(len(rest)/(listLength+headerSize)) {
		return nil, fmt.Errorf("%w: a list of %d commands in %d bytes", ErrMalformed, n, len(rest))
	}
	list := slices.Grow(spare[:0], int(n))[:n]
	for i := range list {
		if len(rest) < listLength {
			return nil, fmt.Errorf("%w: command %d of a list is cut off", ErrMalformed, i)
		}
		size := binary.LittleEndian.Uint32(rest)
		rest = rest[listLength:]
		if int64(size) > int64(len(rest)) {
			return nil, fmt.Errorf("%w: command %d of a list is cut off", ErrMalformed, i)
		}
		if err := list[i].decode(rest[:size]); err != nil {
			return nil, fmt.Errorf("command %d of a list: %w", i, err)
		}
		rest = rest[size:]
	}
	if len(rest) > 0 {
		return nil, fmt.Errorf("%w: %d bytes after a list", ErrMalformed, len(rest))
	}
	return list, nil
}
