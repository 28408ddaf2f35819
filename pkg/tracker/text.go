package tracker

import "unicode"

// IsText reports whether a character can be part of a name or a line of text. Unlike
// unicode.IsPrint it accepts all spaces, the invisible characters that scripts and emoji need,
// and characters that are newer than Go's tables. It rejects control characters, line
// separators, and characters that override the direction of text.
func IsText(r rune) bool {
	const (
		softHyphen        = '\u00ad'
		nonJoiner         = '\u200c' // followed by the joiner and the left-to-right mark
		rightToLeftMark   = '\u200f'
		firstTag, lastTag = '\U000e0020', '\U000e007f' // in emoji flags
	)
	if r == softHyphen || r >= nonJoiner && r <= rightToLeftMark || r >= firstTag && r <= lastTag {
		return true
	}
	return !unicode.In(r, unicode.Cc, unicode.Cf, unicode.Zl, unicode.Zp)
}
