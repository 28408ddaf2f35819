package apply

const (
	// valueShownMax is the length from which a changed text is shown in part, in characters.
	valueShownMax = 120
	// contextShown is how many unchanged characters are shown on each side of the change.
	contextShown = 20
)

// excerpts shortens two versions of a long text to the part that differs.
func excerpts(before, after string) (string, string) {
	was := []rune(before)
	is := []rune(after)
	if max(len(was), len(is)) <= valueShownMax {
		return before, after
	}
	shorter := min(len(was), len(is))
	var prefix, suffix int
	for prefix < shorter && was[prefix] == is[prefix] {
		prefix++
	}
	for prefix+suffix < shorter && was[len(was)-1-suffix] == is[len(is)-1-suffix] {
		suffix++
	}
	return excerpt(was, prefix, suffix), excerpt(is, prefix, suffix)
}

// excerpt omits most of a text's unchanged prefix and suffix, and the middle of a long change.
func excerpt(text []rune, prefix, suffix int) string {
	from := max(0, prefix-contextShown)
	to := min(len(text), len(text)-suffix+contextShown)
	shown := string(text[from:to])
	if to-from > valueShownMax {
		shown = string(text[from:from+valueShownMax/2]) + "…" + string(text[to-valueShownMax/2:to])
	}
	if from > 0 {
		shown = "…" + shown
	}
	if to < len(text) {
		shown += "…"
	}
	return shown
}
