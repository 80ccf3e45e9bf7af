package digits

// maxRanked is the most digits of a number whose rank fits into 63 bits.
const maxRanked = 17

// RankAsTexts replaces numbers by others, none of them negative, that are ordered as their digits are as texts: 10 before 100 before 9.
// They are as small as the longest number allows, so those of two calls cannot be compared.
// It returns false if one is negative or has more than maxRanked digits.
func RankAsTexts(numbers []int64) bool {
	greatest := uint64(0)
	for _, number := range numbers {
		greatest = max(greatest, uint64(number))
	}
	if greatest >= powers[maxRanked] {
		return false
	}
	longest := 1
	for greatest >= powers[longest] {
		longest++
	}
	length := 1
	for i, number := range numbers {
		v := uint64(number)
		// Most numbers have as many digits as the one before.
		for v >= powers[length] {
			length++
		}
		for length > 1 && v < powers[length-1] {
			length--
		}
		numbers[i] = int64(v*powers[longest-length])*int64(longest) + int64(length-1)
	}
	return true
}
