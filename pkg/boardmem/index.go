package boardmem

import (
	"cmp"
	"encoding/binary"
	"encoding/hex"
	"iter"
	"slices"
	"strings"
	"time"
)

// index orders the documents of a collection by term, and by key within a term. It is kept in
// memory and rebuilt when the file is opened, so it adds no writes and is never stale.
type index[T any] struct {
	docs *docs[T]
	// terms returns the terms under which a document is found, if any. The fields of one term must not be
	// the first fields of another.
	terms   func(*T) []string
	entries sortedSet
	// writes, unless it is nil, counts the writes of each tenant's documents that are or were in the index.
	writes map[string]int64
}

// counting makes the index count writes.
func (ix *index[T]) counting() *index[T] {
	ix.writes = make(map[string]int64)
	return ix
}

// entry returns what an index has for a document under a term: the term, with the key as two more fields.
func entry(t string, k key) string { return t + escape(k.tenant) + "\x00" + escape(k.id) + "\x00" }

// keyIn returns the key in an entry.
func keyIn(entry string) key {
	end := len(entry) - 1
	id := strings.LastIndexByte(entry[:end], 0) + 1
	tenant := strings.LastIndexByte(entry[:id-1], 0) + 1
	return key{unescape(entry[tenant : id-1]), unescape(entry[id:end])}
}

var (
	escaper   = strings.NewReplacer("\x00", "\x01\x01", "\x01", "\x01\x02")
	unescaper = strings.NewReplacer("\x01\x01", "\x00", "\x01\x02", "\x01")
)

// escape returns a field without zero bytes that sorts as the given one does.
func escape(field string) string {
	if strings.IndexByte(field, 0) < 0 && strings.IndexByte(field, 1) < 0 {
		return field
	}
	return escaper.Replace(field)
}

func unescape(field string) string {
	if strings.IndexByte(field, 1) < 0 {
		return field
	}
	return unescaper.Replace(field)
}

// term joins fields so that terms sort as their fields do, and the term of the first fields is a
// prefix of the whole.
func term(fields ...string) string {
	b := make([]byte, 0, 128)
	for _, field := range fields {
		b = append(append(b, escape(field)...), 0)
	}
	return string(b)
}

// termIf returns the terms of a document in a partial index.
func termIf(indexed bool, fields ...string) []string {
	if !indexed {
		return nil
	}
	return []string{term(fields...)}
}

// number returns a field that sorts as n does.
func number(n int64) string {
	return hex.EncodeToString(binary.BigEndian.AppendUint64(nil, uint64(n)^1<<63)) // flips the sign bit
}

// instant returns a field that sorts as t does.
func instant(t time.Time) string { return number(t.UnixMilli()) }

// span is a part of an index. It includes the entry from, and excludes to.
type span struct{ from, to string }

// everything is a whole index.
var everything = span{to: "\xff"}

// prefixed returns the span of the terms that begin with the fields.
func prefixed(fields ...string) span {
	from := term(fields...)
	return span{from, from[:len(from)-1] + "\x01"}
}

// ofTenant returns the span of a tenant's documents that have exactly this term.
func ofTenant(tenantID string, fields ...string) span {
	return prefixed(append(slices.Clip(fields), tenantID)...)
}

// upTo returns the span of the terms that begin with the fields, followed by a time up to t.
func upTo(t time.Time, fields ...string) span {
	return span{term(fields...), prefixed(append(slices.Clip(fields), instant(t))...).to}
}

// beginning returns the span of the terms that have the fields, followed by one that begins with text.
func beginning(text string, fields ...string) span {
	from := term(fields...) + escape(text)
	return span{from, from + "\xff"}
}

// past returns the part of the span that follows an entry in the direction of a scan.
func (s span) past(entry string, backward bool) span {
	if backward {
		return span{s.from, min(s.to, entry)}
	}
	return span{max(s.from, entry+"\x00"), s.to}
}

// pastID is past for a span from ofTenant, which may have been narrowed by before or after.
func (s span) pastID(id string, backward bool) span {
	prefix := s.from[:strings.LastIndexByte(s.from, 0)+1]
	if backward {
		return span{s.from, min(s.to, prefix+escape(id))}
	}
	return span{max(s.from, prefix+escape(id)+"\x01"), s.to}
}

// after narrows a span from ofTenant to the ids above id.
func (s span) after(id string) span { return s.pastID(id, false) }

// before narrows a span from ofTenant to the ids below id.
func (s span) before(id string) span { return s.pastID(id, true) }

// update replaces the entries of a document. was is nil if it is new, is if it was deleted.
func (ix *index[T]) update(k key, was, is *T) {
	var old, next []string
	if was != nil {
		old = ix.terms(was)
	}
	if is != nil {
		next = ix.terms(is)
	}
	if ix.writes != nil && len(old)+len(next) > 0 {
		ix.writes[k.tenant]++
	}
	for _, t := range old {
		if !slices.Contains(next, t) {
			ix.entries.remove(entry(t, k))
		}
	}
	for _, t := range next {
		if !slices.Contains(old, t) {
			ix.entries.add(entry(t, k))
		}
	}
}

// keys scans a span without reading documents. The collection must not change during a scan.
func (ix *index[T]) keys(s span, backward bool) iter.Seq[key] {
	return func(yield func(key) bool) {
		ix.docs.s.depend(ix.docs.latest)
		entries := ix.entries.ascend(s)
		if backward {
			entries = ix.entries.descend(s)
		}
		for e := range entries {
			ix.docs.s.visited++
			if !yield(keyIn(e)) {
				return
			}
		}
	}
}

// scan returns the documents of a span. They must not be changed.
func (ix *index[T]) scan(s span, backward bool) iter.Seq[*T] {
	return func(yield func(*T) bool) {
		for k := range ix.keys(s, backward) {
			if !yield(ix.docs.read(k)) {
				return
			}
		}
	}
}

// list returns the first limit documents of a span.
func (ix *index[T]) list(s span, limit int) []*T { return take(ix.scan(s, false), limit) }

// first returns the first document of a span, or nil.
func (ix *index[T]) first(s span) *T { return cmp.Or(ix.list(s, 1)...) }

// last returns the last document of a span, or nil.
func (ix *index[T]) last(s span) *T { return cmp.Or(take(ix.scan(s, true), 1)...) }

// firsts returns the first document of each group, and skips the rest. group returns the span
// that a document is in.
func (ix *index[T]) firsts(group func(*T) span) iter.Seq[*T] {
	return func(yield func(*T) bool) {
		rest := everything
		for doc := ix.first(rest); doc != nil && yield(doc); doc = ix.first(rest) {
			rest.from = group(doc).to
		}
	}
}

// count returns the number of entries in a span, without visiting them.
func (ix *index[T]) count(s span) int {
	ix.docs.s.depend(ix.docs.latest)
	return ix.entries.count(s)
}

// take returns the first limit values.
func take[T any](values iter.Seq[T], limit int) (out []T) {
	if limit <= 0 {
		return nil
	}
	for v := range values {
		if out = append(out, v); len(out) == limit {
			break
		}
	}
	return out
}
