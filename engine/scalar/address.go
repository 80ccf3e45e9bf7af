package scalar

import (
	"bytes"
	endian "encoding/binary"
	"strconv"
	"strings"

	"github.com/zeebo/xxh3"

	"github.com/musterdb/muster/engine/scalar/text"
)

// AddressKey returns the hash under which a channel knows an address, whatever its capitals and the blanks around it. A blank one has
// none. The keys are stored, so the way to compute them must never change.
func AddressKey[Text string | []byte](address Text) (key int64, ok bool) {
	var room [128]byte
	folded := text.AppendLower(room[:0], text.Trim([]byte(address)))
	return int64(xxh3.Hash(folded) >> 1), len(folded) > 0
}

// Medium is what the form of an address says about it. The values are stored.
type Medium uint8

// The media.
const (
	OtherMedium Medium = iota
	Email
	Phone
)

// Address is all that a table of refusals knows of an address. A blank one is zero.
type Address struct {
	Key     int64 // AddressKey, of a phone number without its separators
	Spelled int64 // AddressKey, under which data formats before 16 have its refusal
	Medium  Medium
}

// AddressOf reads an address.
func AddressOf(address []byte) Address {
	if isTidy(address) && bytes.IndexByte(address, '@') >= 0 {
		key := int64(xxh3.Hash(address) >> 1)
		return Address{key, key, Email}
	}
	spelled, ok := AddressKey(address)
	if !ok {
		return Address{}
	}
	if bytes.IndexByte(address, '@') >= 0 {
		return Address{spelled, spelled, Email}
	}
	var room [32]byte
	number, isPhone := appendPhoneNumber(room[:0], text.Trim(address))
	if !isPhone {
		return Address{spelled, spelled, OtherMedium}
	}
	key, _ := AddressKey(number)
	return Address{key, spelled, Phone}
}

// isTidy says whether an address of at least 8 bytes is ASCII, without capitals and without blanks at its ends. Most are.
func isTidy(address []byte) bool {
	const ones, highBits = 0x0101010101010101, 0x8080808080808080
	last := len(address) - 8
	if last < 0 || address[0] <= ' ' || address[last+7] <= ' ' {
		return false
	}
	var untidy uint64
	for at := 0; at < len(address); at += 8 {
		word := endian.LittleEndian.Uint64(address[min(at, last):])
		untidy |= word | (word+ones*(0x80-'A'))&^(word+ones*(0x7f-'Z'))
	}
	return untidy&highBits == 0
}

// appendPhoneNumber appends the plus and the digits of a phone number to an empty slice.
func appendPhoneNumber(dst, address []byte) (_ []byte, isPhone bool) {
	const fewestDigits, mostDigits = 7, 17 // E.164 has up to 15, and 00 may stand for the plus
	digits := 0
	for _, r := range string(address) {
		switch {
		case r >= '0' && r <= '9' && digits < mostDigits:
			digits++
			dst = append(dst, byte(r))
		case r == '+' && len(dst) == 0:
			dst = append(dst, '+')
		case !strings.ContainsRune(" -./()\u00a0", r):
			return nil, false
		}
	}
	return dst, digits >= fewestDigits
}

// PersonKey returns the hash under which a channel knows a contact. It is negative, unlike any AddressKey, and must never change either.
func PersonKey(id []byte) int64 { return -1 - int64(xxh3.Hash(id)>>2) }

// Recipient is a person at an address.
type Recipient struct {
	Person  int64
	Address Address
}

// RecipientOf returns the recipient of a contact.
func RecipientOf(id, address string) Recipient {
	return Recipient{PersonKey(text.Bytes(id)), AddressOf(text.Bytes(address))}
}

// recipientKey computes plan.NamedRecipient.
func recipientKey(a []Value) (Value, error) {
	if strings.TrimSpace(a[1].S) == "" {
		return Value{}, nil
	}
	return Text(strconv.FormatInt(PersonKey(text.Bytes(a[0].S)), 10) + " " + a[1].S), nil
}

// ParseRecipient reads a result of plan.NamedRecipient.
func ParseRecipient(key string) Recipient {
	digits, address, _ := strings.Cut(key, " ")
	person, _ := strconv.ParseInt(digits, 10, 64)
	return Recipient{person, AddressOf(text.Bytes(address))}
}
