package operator

import (
	"slices"

	"github.com/musterdb/muster/engine/exec/vector"
	"github.com/musterdb/muster/storage/kernel"
)

// textCoder gives equal texts equal codes, whichever dictionaries they come from. While all come from one with stable codes, those are
// used as they are, and no text is read. From then on the texts are interned, each code of a stable dictionary only once.
type textCoder struct {
	held     *holding
	borrowed vector.Dictionary // whose codes are in use; nil once there is interned
	interned *internedTexts

	translation translation // of the last dictionary with stable codes that was read

	// These serve searches, after all texts have been added.
	shared sharedTexts
	filter textFilter
}

// translation has, by the codes of a dictionary, the interned code plus 2, 1 if the text was not found, or 0 if it was not read yet.
type translation struct {
	of    vector.Dictionary
	codes []int32
}

// dictionary returns the dictionary of the codes so far, or nil.
func (c *textCoder) dictionary() vector.Dictionary {
	if c.interned != nil {
		return c.interned
	}
	return c.borrowed
}

func (c *textCoder) reset() {
	c.held.release()
	*c = textCoder{held: c.held}
}

// takesCodesOf says whether the codes of a dictionary can be used as they are.
func (c *textCoder) takesCodesOf(dict vector.Dictionary) (bool, error) {
	if c.dictionary() != nil || !hasStableCodes(dict) {
		return c.borrowed == dict, nil
	}
	c.borrowed = dict
	if others, ok := dict.(*internedTexts); ok { // its maker may release it before this coder does
		return true, c.held.add(others.size())
	}
	return true, nil
}

// ownCodes begins to intern. It translates the borrowed codes that the caller has kept, which are those of codes that are not negative.
func (c *textCoder) ownCodes(e *execution, codes []int64) error {
	borrowed := c.borrowed
	c.borrowed = nil
	c.interned = &internedTexts{}
	if borrowed == nil {
		return nil
	}
	return c.translate(e, borrowed, codes, true)
}

// translate replaces the codes of a dictionary that are not negative by interned ones. Unless adds is set, a new text becomes −1.
func (c *textCoder) translate(e *execution, dict vector.Dictionary, codes []int64, adds bool) error {
	translation, err := c.translationOf(dict)
	for from := 0; from < len(codes) && err == nil; from += maxBatchRows {
		mark := e.mark()
		some := codes[from:min(from+maxBatchRows, len(codes))]
		if translation == nil {
			err = c.translateEach(e, dict, some, adds)
		} else {
			err = c.translateOnce(e, dict, translation, some, adds)
		}
		e.release(mark)
	}
	return err
}

// translateEach reads the text of each code.
func (c *textCoder) translateEach(e *execution, dict vector.Dictionary, codes []int64, adds bool) error {
	unread := e.rowList(len(codes))
	for _, code := range codes {
		if code >= 0 {
			unread = append(unread, uint32(code))
		}
	}
	own, err := c.codesOf(e, dict, unread, adds)
	for i, code := range codes {
		if code >= 0 {
			codes[i] = int64(own[0])
			own = own[1:]
		}
	}
	return err
}

// translateOnce reads only the texts that the translation lacks.
func (c *textCoder) translateOnce(e *execution, dict vector.Dictionary, translation []int32, codes []int64, adds bool) error {
	unread, count := e.rowList(len(codes))[:len(codes)], uint64(0)
	for _, code := range codes {
		if code >= 0 {
			isUnread := kernel.Bit(translation[code] == 0)
			translation[code] += int32(isUnread)
			unread[count] = uint32(code)
			count += isUnread
		}
	}
	own, err := c.codesOf(e, dict, unread[:count], adds)
	for i, code := range own {
		translation[unread[i]] = code + 2
	}
	for i, code := range codes {
		if code >= 0 {
			codes[i] = int64(translation[code]) - 2
		}
	}
	return err
}

// codesOf returns the interned codes for some of another dictionary, until the next call.
func (c *textCoder) codesOf(e *execution, dict vector.Dictionary, codes []uint32, adds bool) ([]int32, error) {
	e.codes = slices.Grow(e.codes[:0], len(codes))[:len(codes)]
	if adds {
		return e.codes, c.numberAll(e, dict, codes, e.codes, true)
	}
	return e.codes, c.shared.number(c.held, dict, codes, e.codes, func(codes []uint32, own []int32) error { return c.find(e, dict, codes, own) })
}

// find sets the interned codes for some of another dictionary, or notFound.
func (c *textCoder) find(e *execution, dict vector.Dictionary, codes []uint32, own []int32) error {
	if stored := (&vector.Vector{Dict: dict}).Stored(); stored != nil && c.filter.pays(c.dictionary().(*internedTexts)) {
		return c.findFiltered(e, dict, stored, codes, own)
	}
	err := c.numberAll(e, dict, codes, own, false)
	c.filter.note(len(codes), kernel.Count(e.foundBits(own)))
	return err
}

func (c *textCoder) numberAll(e *execution, dict vector.Dictionary, codes []uint32, own []int32, adds bool) (err error) {
	interned := c.dictionary().(*internedTexts)
	for from := 0; from < len(codes) && err == nil; {
		texts := e.texts.read(dict, codes[from:])
		err = interned.number(c.held, texts, own[from:], adds)
		from += len(texts)
	}
	return err
}

// maxTranslated bounds the dictionaries whose translation is kept. The texts of a larger one rarely repeat.
const maxTranslated = 1 << 20

func (c *textCoder) translationOf(dict vector.Dictionary) ([]int32, error) {
	if !hasStableCodes(dict) || int64(dict.Len()) > min(maxTranslated, c.held.e.Budget/256) {
		return nil, nil
	}
	if c.translation.of != dict {
		c.translation = translation{dict, c.translation.codes[:0]}
	}
	err := extend(c.held, &c.translation.codes, dict.Len())
	return c.translation.codes, err
}
