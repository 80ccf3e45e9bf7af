package pgvalue

import "testing"

func TestABinaryJSONIsReadAsItsText(t *testing.T) {
	if v, err := (Format{Type: JSON, Binary: true}).scalar([]byte("{}")); err != nil || v.S != "{}" {
		t.Error(v, err)
	}
}
