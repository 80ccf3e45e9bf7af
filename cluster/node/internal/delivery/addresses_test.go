//go:build !quick

package delivery

import "testing"

func TestRepeatedAddressesAreFoundInAnyMemory(t *testing.T) {
	for _, limit := range []int{2, 7, 64, 5000} {
		repeated, _ := repeatedAmong(limit, func(use func(int64)) error {
			for n := range int64(300) {
				use(n * 37 % 251)
			}
			return nil
		})
		if len(repeated) != 300-251 {
			t.Errorf("%d keys at once find %d repeated ones", limit, len(repeated))
		}
	}
}
