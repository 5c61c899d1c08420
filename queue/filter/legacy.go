package filter

// asLegacy gives k the meaning that it had in the first release. Diacritics never matter. The
// keyword is found inside words, unless it is quoted.
func (k keyword) asLegacy(quoted bool) keyword {
	k.legacy = true
	k.wordStart = k.wordStart && quoted
	k.wordEnd = k.wordEnd && quoted
	for i := range k.segments {
		k.segments[i].words = nil
	}
	return k
}

// joined reports whether a word continues from a to b, for the purposes of k. The first release
// did not tell letters from digits, and made no exception for scripts without spaces.
func (k *keyword) joined(a, b rune) bool {
	if k.legacy {
		return isWordRune(a) && isWordRune(b)
	}
	return joined(a, b)
}

// aboutArchived selects the conditions that look at the names of files in archives.
func aboutArchived(c *condition) bool { return aboutAttachment(c) && !c.legacy }
