package manual

import (
	"slices"
	"strings"

	"github.com/triggerd/triggerd/internal/text/lazyregexp"
)

// Bounds of a query, which limit the work that any visitor can cause.
const (
	// QueryMaxLength is the number of characters that a search reads.
	QueryMaxLength = 200
	queryMaxWords  = 24
)

// Weights of the parts of a query, relative to a word.
const (
	pairWeight       = 0.3
	identifierWeight = 1.5
	synonymWeight    = 0.8
	minorWeight      = 0.4
)

// ClipQuery returns the part of a text that a search reads.
func ClipQuery(text string) string {
	characters := []rune(strings.Join(strings.Fields(text), " "))
	return string(characters[:min(len(characters), QueryMaxLength)])
}

// networkAddress matches a URL, an IP address, or a host with a port.
var networkAddress = lazyregexp.MustCompile(`\w+://\S+|\b\d+(\.\d+){3}(:\d+)?|\[[\da-fA-F:]+\]:\d+|\b(localhost|[\w-]+(\.[\w-]+)+):\d{2,5}\b`)

// withoutAddresses removes the addresses from a pasted error. They are the reader's own, and would match the
// manual's examples. A query that has nothing else stays.
func withoutAddresses(query string) string {
	if rest := networkAddress.ReplaceAllString(query, " "); len(splitWords(rest)) > 0 {
		return rest
	}
	return query
}

// clue is something that a search looks for: a word, adjacent words or an identifier.
type clue struct {
	terms    []term
	synonyms [][]term
	weight   float64
}

// clues returns what to look for. Stop words are left out, unless the query has nothing else, as in "when".
func (x *index) clues(query string) (clues []clue) {
	query = withoutAddresses(query)
	add := func(phrase []string, weight float64) {
		c := clue{terms: x.lookUp(phrase), weight: weight}
		for _, synonym := range synonymsOf(phrase) {
			c.synonyms = append(c.synonyms, x.lookUp(synonym))
		}
		if !slices.ContainsFunc(clues, func(other clue) bool { return slices.Equal(other.terms, c.terms) }) {
			clues = append(clues, c)
		}
	}
	words := splitWords(query)
	words = words[:min(len(words), queryMaxWords)]
	stems := stemsOf(words)
	weights := wordWeights(words)
	for i := 1; i < len(words); i++ {
		pair := stems[i-1 : i+1]
		if synonymsOf(pair) != nil { // such as "log in", which is not about logs
			add(pair, 1)
			weights[i-1] *= minorWeight
			weights[i] *= minorWeight
		} else if weights[i-1] > 0 && weights[i] > 0 {
			add(pair, pairWeight)
		}
	}
	for i, weight := range weights {
		if weight > 0 {
			add(stems[i:i+1], weight)
		}
	}
	if asksForDefinition(words) {
		add([]string{stem("glossary")}, 1)
	}
	names := identifiers(query)
	for _, name := range names[:min(len(names), queryMaxWords)] {
		add([]string{name}, identifierWeight)
	}
	return clues
}

// asksForDefinition reports whether a query is like "What is a tenant?".
func asksForDefinition(words []word) bool {
	isShort := len(words) > 2 && len(words) <= 5
	return isShort && words[0].text == "what" && (words[1].text == "is" || words[1].text == "are")
}

func wordWeights(words []word) []float64 {
	onlyStopWords := !slices.ContainsFunc(words, func(w word) bool { return !isStopWord(w.text) })
	weights := make([]float64, len(words))
	for i, w := range words {
		switch {
		case onlyStopWords, !isStopWord(w.text):
			weights[i] = 1
		case slices.Contains(minorWords, w.text):
			weights[i] = minorWeight
		}
	}
	return weights
}

func (x *index) lookUp(stems []string) []term {
	terms := make([]term, len(stems))
	for i, s := range stems {
		terms[i] = x.terms[s]
	}
	return terms
}

// count returns how often a passage has the clue. A synonym counts less.
func (c *clue) count(p *passage) float64 {
	n := occurrences(p.terms, c.terms)
	for _, synonym := range c.synonyms {
		n += synonymWeight * occurrences(p.terms, synonym)
	}
	return n
}

func occurrences(text, phrase []term) (n float64) {
	for i := range len(text) - len(phrase) + 1 {
		if text[i] == phrase[0] && slices.Equal(text[i:i+len(phrase)], phrase) {
			n++
		}
	}
	return n
}
