package match

import (
	"encoding/binary"
	"errors"
)

// Candidates travel as arrays of fixed width, in little endian, after their three lengths. Left to gob, they took a tenth of the
// time of a comparison.

// arrays returns those of c in their order on the wire.
func (c *Candidates) arrays() []any {
	return []any{c.Group, c.Twin, c.Distance, c.Column, c.Class, c.ByID, c.Ends, c.Times, c.Classes}
}

// The bytes of a row, a group and a stored event.
const (
	rowWireBytes   = 4 + 1 + 1 + 2 + 8
	groupWireBytes = 1 + 4
	eventWireBytes = 8 + 8
)

// GobEncode is part of gob.GobEncoder.
func (c Candidates) GobEncode() (b []byte, err error) {
	rows, groups, events := len(c.Group), len(c.Ends), len(c.Times)
	lengths := []uint32{uint32(rows), uint32(groups), uint32(events)}
	b = make([]byte, 0, 4*len(lengths)+rows*rowWireBytes+groups*groupWireBytes+events*eventWireBytes)
	for _, array := range append([]any{lengths}, c.arrays()...) {
		if b, err = binary.Append(b, binary.LittleEndian, array); err != nil {
			return nil, err
		}
	}
	return b, nil
}

// GobDecode is part of gob.GobDecoder.
func (c *Candidates) GobDecode(b []byte) error {
	lengths := make([]uint32, 3)
	size, err := binary.Decode(b, binary.LittleEndian, lengths)
	if err != nil {
		return err
	}
	rows, groups, events := int(lengths[0]), int(lengths[1]), int(lengths[2])
	if len(b) != size+rows*rowWireBytes+groups*groupWireBytes+events*eventWireBytes {
		return errors.New("the candidates do not have the length that they say")
	}
	*c = NoCandidates(rows)
	c.ByID, c.Ends = make([]bool, groups), make([]int32, groups)
	c.Times, c.Classes = make([]int64, events), make([]uint64, events)
	for _, array := range c.arrays() {
		b = b[size:]
		// Decode gets only the array's own bytes: of booleans it reads as many as it is given.
		if size, err = binary.Decode(b[:binary.Size(array)], binary.LittleEndian, array); err != nil {
			return err
		}
	}
	return nil
}
