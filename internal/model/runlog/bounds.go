package runlog

import "strings"

const (
	// MaxBytes bounds a log.
	MaxBytes = 64 << 10
	// HeadBytes is how much of the beginning of a longer one is kept.
	HeadBytes = 16 << 10

	gapLine   = "[… the middle of this log is left out: its limit is 64 KiB …]\n"
	rerunLine = "[… the launch ran again …]\n"
)

// Clip returns a log within MaxBytes. Mask it first: a cut may split a secret.
func Clip(log string) string {
	if len(log) <= MaxBytes {
		return log
	}
	return Join(log, log)
}

// Join returns the beginning of one text and the end of another, within MaxBytes, and marks the gap.
func Join(first, last string) string {
	head, _, _ := strings.Cut(first, gapLine)
	if len(head) > HeadBytes {
		head = strings.ToValidUTF8(head[:HeadBytes-1], "")
		if end := strings.LastIndexByte(head, '\n'); end > HeadBytes/2 {
			head = head[:end]
		}
	}
	head = terminated(head) + gapLine
	return head + End(last, MaxBytes-len(head))
}

// End returns the last lines of a text, within maxBytes. An ellipsis precedes a line that it had to cut.
func End(text string, maxBytes int) string {
	if len(text) <= maxBytes {
		return text
	}
	text = text[len(text)-maxBytes+len("…"):]
	if _, rest, _ := strings.Cut(text, "\n"); len(rest) > maxBytes/2 {
		return rest
	}
	return "…" + strings.ToValidUTF8(text, "")
}

// AfterGap returns what follows the last gap of a log, or all of it.
func AfterGap(log string) string {
	if i := strings.LastIndex(log, gapLine); i >= 0 {
		return strings.TrimPrefix(log[i+len(gapLine):], "…")
	}
	return log
}

// BeforeRerun returns a log as it precedes that of the launch's next run.
func BeforeRerun(log string) string {
	if log == "" {
		return ""
	}
	return Clip(terminated(log) + rerunLine)
}

func terminated(text string) string {
	if text == "" {
		return ""
	}
	return strings.TrimSuffix(text, "\n") + "\n"
}
