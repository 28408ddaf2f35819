package secrets

import (
	"bytes"
	"encoding/base64"
	"encoding/json"
	"errors"
	"io"
	"net/url"
	"slices"
	"strconv"
	"strings"
)

const (
	chunkBytes = 1 << 20
	// unwrappedMaxBytes is the length above which a value is also found across line breaks. One line of a private key
	// is shorter: the public key may contain that line, wrapped differently.
	unwrappedMaxBytes = 80
	// overlapFactor bounds how much longer escapes, base64 and indentation make a value.
	overlapFactor = 8
)

// Finder searches streams for secrets: as they are, escaped for JSON or a URL, and anywhere inside base64.
type Finder struct {
	targets []target
	// overlap is how much of one chunk is searched again with the next.
	overlap int
}

// target is a secret with its spellings. White space may interrupt those in wrapped.
type target struct {
	value          string
	exact, wrapped []string
}

// NewFinder returns a Finder for the values of some secrets.
func NewFinder(names Names) *Finder {
	f := new(Finder)
	for value := range names {
		t := target{value: value, exact: escapings(value), wrapped: insideBase64(value)}
		if len(value) > unwrappedMaxBytes {
			t.wrapped = append(t.wrapped, unwrap(value))
		}
		f.targets = append(f.targets, t)
		f.overlap = max(f.overlap, overlapFactor*len(value))
	}
	return f
}

// Find returns the values of the secrets that a stream contains.
func (f *Finder) Find(in io.Reader) (found []string, err error) {
	var window bytes.Buffer
	for {
		_, err := io.CopyN(&window, in, chunkBytes)
		text := window.String()
		unwrapped := unwrap(text)
		for _, t := range f.targets {
			occurs := containsAny(text, t.exact) || containsAny(unwrapped, t.wrapped)
			if occurs && !slices.Contains(found, t.value) {
				found = append(found, t.value)
			}
		}
		if errors.Is(err, io.EOF) {
			return found, nil
		}
		if err != nil {
			return nil, err
		}
		window.Next(max(0, window.Len()-f.overlap))
	}
}

func containsAny(text string, spellings []string) bool {
	return slices.ContainsFunc(spellings, func(spelling string) bool { return strings.Contains(text, spelling) })
}

var withoutSpace = strings.NewReplacer(" ", "", "\t", "", "\r", "", "\n", "")

// unwrap removes white space and escaped line breaks.
func unwrap(text string) string {
	if strings.Contains(text, `\`) {
		text = unescaper.Replace(text)
	}
	return withoutSpace.Replace(text)
}

// escapings returns a value as it is, and as the usual encoders of JSON and URLs write it.
func escapings(value string) []string {
	forms := []string{value, url.QueryEscape(value), url.PathEscape(value)}
	forHTML, _ := json.Marshal(value) // a string always encodes
	for _, quoted := range []string{string(forHTML), strconv.Quote(value), strconv.QuoteToASCII(value)} {
		inner := quoted[1 : len(quoted)-1]
		forms = append(forms, inner, strings.ReplaceAll(inner, "/", `\/`))
	}
	slices.Sort(forms)
	return slices.Compact(forms)
}

// insideBase64 returns the characters that a value gives in the base64 of any text that contains it. Base64 encodes
// groups of three bytes, so there is one spelling for each position in a group.
func insideBase64(value string) (forms []string) {
	if len(value) < valueMinBytes {
		return nil
	}
	for offset := range 3 {
		padded := append(make([]byte, offset), value...)
		from := base64.RawStdEncoding.EncodedLen(offset)
		to := len(padded) * 4 / 3 // a further character would depend on the next byte
		forms = append(forms, base64.StdEncoding.EncodeToString(padded)[from:to], base64.URLEncoding.EncodeToString(padded)[from:to])
	}
	return slices.Compact(forms)
}
