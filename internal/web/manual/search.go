package manual

import (
	"cmp"
	"math"
	"path"
	"slices"
)

// resultsMax is the number of results of a search.
const resultsMax = 20

// Parameters of the ranking, which is BM25F over sections.
const (
	// saturation and lengthEffect are BM25's k1 and b.
	saturation   = 1.2
	lengthEffect = 0.6
	// How many words of the text one word in a heading is worth.
	headingWeight = 5
	parentWeight  = 1
	titleWeight   = 2
	// passageWeight rewards clues that stand together in one passage, as the words of an error message do.
	passageWeight = 0.15
	// wholeHeadingWeight rewards a heading that says little besides what the query says.
	wholeHeadingWeight = 1
	// repeatWeight lowers each further result of the same page.
	repeatWeight = 0.8
	// rarityEffect is below 1, because the rarest word of a question is often incidental.
	rarityEffect = 0.7
)

// pageWeight puts guides before the reference, and both before the front page.
func pageWeight(name string) float64 {
	switch {
	case path.Base(name) == indexName:
		return 0.5
	case path.Dir(name) == "reference":
		return 0.8
	}
	return 1
}

// Result is a section that a search has found.
type Result struct {
	Address string
	// Page is the page's title. Heading is empty for the text directly below that title.
	Page, Heading string
	Excerpt       []Fragment
}

// match is a section with its score, and its best passage. That is nil if the section has only a heading.
type match struct {
	*section
	score float64
	best  *passage
}

// Search returns the sections that best match a question or some words, the best first.
func (m *Manual) Search(query string) ([]Result, error) {
	query = ClipQuery(query)
	if query == "" {
		return nil, nil
	}
	x, err := m.index()
	if err != nil {
		return nil, err
	}
	matches := x.rank(x.clues(query))
	var results []Result
	for _, found := range matches[:min(len(matches), resultsMax)] {
		result := Result{Address: address(found.page.name, found.anchor), Page: found.page.title.text}
		if found.anchor != "" {
			result.Heading = found.heading.text
		}
		if found.best != nil {
			result.Excerpt = excerpt(found.best.text, query)
		}
		results = append(results, result)
	}
	return results, nil
}

func (x *index) rank(clues []clue) (matches []match) {
	// frequencies has the weighted frequency of each clue in each section.
	frequencies := make([][]float64, len(clues))
	for i := range clues {
		frequencies[i] = x.frequencies(&clues[i])
		clues[i].weight *= math.Pow(rarity(frequencies[i]), rarityEffect)
	}
	for s := range x.sections {
		found := match{section: &x.sections[s]}
		for i := range clues {
			frequency := frequencies[i][s]
			found.score += clues[i].weight * frequency / (saturation + frequency)
		}
		if found.score == 0 {
			continue
		}
		var bestScore float64
		found.best, bestScore = found.bestPassage(clues)
		found.score += passageWeight*bestScore + wholeHeadingWeight*found.headingScore(clues)
		found.score *= pageWeight(found.page.name)
		matches = append(matches, found)
	}
	sortMatches(matches)
	earlier := make(map[*indexedPage]float64)
	for i := range matches {
		matches[i].score *= math.Pow(repeatWeight, earlier[matches[i].page])
		earlier[matches[i].page]++
	}
	sortMatches(matches)
	return matches
}

func sortMatches(matches []match) {
	slices.SortStableFunc(matches, func(a, b match) int { return cmp.Compare(b.score, a.score) })
}

func (x *index) frequencies(c *clue) []float64 {
	out := make([]float64, len(x.sections))
	for i := range x.sections {
		s := &x.sections[i]
		for j := range s.passages {
			out[i] += c.count(&s.passages[j])
		}
		out[i] /= 1 - lengthEffect + lengthEffect*float64(s.length)/max(1, x.meanLength)
		out[i] += headingWeight*c.count(&s.heading) + parentWeight*c.count(&s.parent) + titleWeight*c.count(&s.page.title)
	}
	return out
}

// rarity is BM25's inverse document frequency.
func rarity(frequencies []float64) float64 {
	found := 0.0
	for _, frequency := range frequencies {
		if frequency > 0 {
			found++
		}
	}
	return math.Log(1 + (float64(len(frequencies))-found+0.5)/(found+0.5))
}

// coverage sums the weights of the clues that a passage has.
func coverage(p *passage, clues []clue) (score float64) {
	for i := range clues {
		score += clues[i].weight * min(1, clues[i].count(p))
	}
	return score
}

// bestPassage returns the first of the passages that have the most of the query.
func (s *section) bestPassage(clues []clue) (best *passage, bestScore float64) {
	const codeWeight = 0.6 // prose gives the better excerpt
	for i := range s.passages {
		score := coverage(&s.passages[i], clues)
		if s.passages[i].code {
			score *= codeWeight
		}
		if best == nil || score > bestScore {
			best = &s.passages[i]
			bestScore = score
		}
	}
	return best, bestScore
}

// headingScore is the heading's coverage, reduced by the heading's length.
func (s *section) headingScore(clues []clue) float64 {
	return coverage(&s.heading, clues) / math.Sqrt(float64(max(1, len(s.heading.terms))))
}
