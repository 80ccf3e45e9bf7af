package column

import (
	"fmt"
	"reflect"
	"strconv"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/array"
)

// OffsetType is the Arrow extension type of frame-of-reference integers: value = (Base + stored) * Unit. The storage type
// is the narrowest unsigned integer that holds the chunk's range.
type OffsetType struct {
	arrow.ExtensionBase
	Base int64
	Unit int64 // 1000 for a TIMESTAMP in seconds, whose milliseconds are in Chunk.MS; otherwise 1
}

const offsetMetadata = "base=%d unit=%d"

// ExtensionName implements arrow.ExtensionType.
func (*OffsetType) ExtensionName() string { return "muster.offset" }

// ArrayType implements arrow.ExtensionType.
func (*OffsetType) ArrayType() reflect.Type { return reflect.TypeFor[encodedArray]() }

// Serialize implements arrow.ExtensionType.
func (t *OffsetType) Serialize() string { return fmt.Sprintf(offsetMetadata, t.Base, t.Unit) }

// Deserialize implements arrow.ExtensionType.
func (t *OffsetType) Deserialize(storage arrow.DataType, metadata string) (arrow.ExtensionType, error) {
	parsed := &OffsetType{ExtensionBase: arrow.ExtensionBase{Storage: storage}}
	_, err := fmt.Sscanf(metadata, offsetMetadata, &parsed.Base, &parsed.Unit)
	if err != nil || !arrow.IsUnsignedInteger(storage.ID()) {
		return nil, fmt.Errorf("column: %s needs unsigned integers, a base and a unit, not %s with %q", t.ExtensionName(), storage, metadata)
	}
	return parsed, nil
}

// ExtensionEquals implements arrow.ExtensionType.
func (t *OffsetType) ExtensionEquals(other arrow.ExtensionType) bool {
	o, ok := other.(*OffsetType)
	return ok && t.Base == o.Base && t.Unit == o.Unit && arrow.TypeEqual(t.Storage, o.Storage)
}

// ScaledType is the Arrow extension type of floats with few decimals: value = (stored - 2^31) / 10^Decimals. The storage
// type is uint32.
type ScaledType struct {
	arrow.ExtensionBase
	Decimals int
}

// scaledTypes has the type for each number of decimals. All chunks share them.
var scaledTypes = func() (types [len(powersOfTen)]ScaledType) {
	for decimals := range types {
		types[decimals] = ScaledType{arrow.ExtensionBase{Storage: arrow.PrimitiveTypes.Uint32}, decimals}
	}
	return types
}()

// Divisor returns 10^Decimals.
func (t *ScaledType) Divisor() float64 { return powersOfTen[t.Decimals] }

// ExtensionName implements arrow.ExtensionType.
func (*ScaledType) ExtensionName() string { return "muster.scaled" }

// ArrayType implements arrow.ExtensionType.
func (*ScaledType) ArrayType() reflect.Type { return reflect.TypeFor[encodedArray]() }

// Serialize implements arrow.ExtensionType.
func (t *ScaledType) Serialize() string { return strconv.Itoa(t.Decimals) }

// Deserialize implements arrow.ExtensionType.
func (t *ScaledType) Deserialize(storage arrow.DataType, metadata string) (arrow.ExtensionType, error) {
	decimals, err := strconv.Atoi(metadata)
	if err != nil || decimals < 0 || decimals >= len(scaledTypes) || storage.ID() != arrow.UINT32 {
		return nil, fmt.Errorf("column: %s needs uint32 and 0 to %d decimals, not %s with %q", t.ExtensionName(), len(scaledTypes)-1, storage, metadata)
	}
	return &scaledTypes[decimals], nil
}

// ExtensionEquals implements arrow.ExtensionType.
func (t *ScaledType) ExtensionEquals(other arrow.ExtensionType) bool {
	o, ok := other.(*ScaledType)
	return ok && t.Decimals == o.Decimals
}

// encodedArray is what array.MakeFromData returns for both extension types.
type encodedArray struct{ array.ExtensionArrayBase }

// ValueStr returns the stored integer as text.
func (a *encodedArray) ValueStr(i int) string { return a.Storage().ValueStr(i) }

// StorageID returns the physical type of an array from Chunk.Data: its own type, or the storage type of its extension type.
func StorageID(data *array.Data) arrow.Type {
	switch t := data.DataType().(type) {
	case *OffsetType:
		return t.Storage.ID()
	case *ScaledType:
		return t.Storage.ID()
	default:
		return t.ID()
	}
}
