package boardmem

import (
	"encoding/binary"
	"iter"
	"slices"

	"github.com/tidwall/btree"
)

// blockMax is the most strings in a block.
const blockMax = 48

// sortedSet is an ordered set of strings. Neighbors are packed into blocks without pointers, so the work of
// the garbage collector hardly grows with the set. The zero value is empty.
type sortedSet struct {
	// blocks has each block under a string that is at most its first one, and above all earlier ones.
	blocks btree.Map[string, *block]
	len    int
	// current and below are reused by seek.
	current, below []byte
}

// block has, for each of its strings in order: the length of the prefix that the string shares with the one
// before, the length of the rest, and the rest.
type block struct {
	data []byte
	len  int
}

// reader reads the strings of a block.
type reader struct {
	data       []byte
	start, end int // of the current string in data
	current    []byte
}

// next moves to the next string, and reports whether there is one.
func (r *reader) next() bool {
	if r.start = r.end; r.start == len(r.data) {
		return false
	}
	shared, n := binary.Uvarint(r.data[r.start:])
	size, m := binary.Uvarint(r.data[r.start+n:])
	r.end = r.start + n + m + int(size)
	r.current = append(r.current[:shared], r.data[r.start+n+m:r.end]...)
	return true
}

// position is where a string is in a block, or belongs.
type position struct {
	reader // at the first string that is not below it, if more is set
	more   bool
	found  bool
	rank   int    // the number of strings below it
	below  []byte // the last of them
}

// seek returns the position of s in a block. It is valid until the next call.
func (t *sortedSet) seek(b *block, s string) position {
	p := position{reader: reader{data: b.data, current: t.current[:0]}, below: t.below[:0]}
	for p.more = p.next(); p.more && string(p.current) < s; p.more = p.next() {
		p.below = append(p.below[:0], p.current...)
		p.rank++
	}
	p.found = p.more && string(p.current) == s
	t.current = p.current
	t.below = p.below
	return p
}

// appendAfter appends the encoding of s, which follows previous.
func appendAfter(out, previous, s []byte) []byte {
	shared := 0
	for shared < min(len(previous), len(s)) && previous[shared] == s[shared] {
		shared++
	}
	out = binary.AppendUvarint(out, uint64(shared))
	out = binary.AppendUvarint(out, uint64(len(s)-shared))
	return append(out, s[shared:]...)
}

// blockOf returns the block that s belongs in, and what it is stored under.
func (t *sortedSet) blockOf(s string) (from string, b *block) {
	t.blocks.Descend(s, func(k string, found *block) bool {
		from = k
		b = found
		return false
	})
	if b == nil {
		b = &block{}
		t.blocks.Set("", b)
	}
	return from, b
}

func (t *sortedSet) has(s string) bool {
	_, b := t.blockOf(s)
	return t.seek(b, s).found
}

func (t *sortedSet) add(s string) {
	_, b := t.blockOf(s)
	p := t.seek(b, s)
	if p.found {
		return
	}
	encoded := appendAfter(make([]byte, 0, 256), p.below, []byte(s))
	if p.more {
		encoded = appendAfter(encoded, []byte(s), p.current)
	}
	b.data = slices.Replace(b.data, p.start, p.end, encoded...)
	b.len++
	t.len++
	if b.len > blockMax {
		t.split(b)
	}
}

// split moves the upper half of a block to a new one.
func (t *sortedSet) split(b *block) {
	r := reader{data: b.data}
	keep := b.len / 2
	for range keep + 1 {
		r.next()
	}
	t.blocks.Set(string(r.current), &block{slices.Concat(appendAfter(nil, nil, r.current), b.data[r.end:]), b.len - keep})
	*b = block{slices.Clone(b.data[:r.start]), keep}
}

func (t *sortedSet) remove(s string) {
	from, b := t.blockOf(s)
	p := t.seek(b, s)
	if !p.found {
		return
	}
	start := p.start
	encoded := make([]byte, 0, 256)
	if p.next() {
		encoded = appendAfter(encoded, p.below, p.current)
	}
	b.data = slices.Replace(b.data, start, p.end, encoded...)
	b.len--
	t.len--
	if b.len == 0 && from != "" {
		t.blocks.Delete(from)
	}
}

// ascend returns the strings of a span in order. The set must not change meanwhile.
func (t *sortedSet) ascend(s span) iter.Seq[string] {
	return func(yield func(string) bool) {
		first, _ := t.blockOf(s.from)
		t.blocks.Ascend(first, func(_ string, b *block) bool {
			p := t.seek(b, s.from)
			for more := p.more; more; more = p.next() {
				if string(p.current) >= s.to {
					return false
				}
				found := string(p.current)
				if !yield(found) {
					return false
				}
				p.current = append(p.current[:0], found...) // the caller may have called seek
			}
			return true
		})
	}
}

// descend is ascend in reverse order.
func (t *sortedSet) descend(s span) iter.Seq[string] {
	return func(yield func(string) bool) {
		end := s.to
		t.blocks.Descend(s.to, func(from string, _ *block) bool {
			for _, found := range slices.Backward(slices.Collect(t.ascend(span{max(from, s.from), end}))) {
				if !yield(found) {
					return false
				}
			}
			end = from
			return from > s.from
		})
	}
}

// count returns the number of strings in a span. It reads only the first and the last block.
func (t *sortedSet) count(s span) int {
	if s.to <= s.from {
		return 0
	}
	first, b := t.blockOf(s.from)
	n := -t.seek(b, s.from).rank
	last, b := t.blockOf(s.to)
	t.blocks.Ascend(first, func(from string, b *block) bool {
		if from < last {
			n += b.len
		}
		return from < last
	})
	return n + t.seek(b, s.to).rank
}
