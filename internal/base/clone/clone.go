// Package clone copies values as a round trip through a database does, for the
// in-memory store. The copy shares nothing with the original. Times are in UTC and cut
// to milliseconds, and empty slices and maps become nil.
package clone

import (
	"reflect"
	"sync"
	"time"
)

// Of returns a copy of v. Its type must be plain data: structs of exported fields,
// pointers, slices, maps, strings, numbers, booleans and times.
func Of[T any](v T) T {
	detach(reflect.ValueOf(&v).Elem())
	return v
}

var timeType = reflect.TypeFor[time.Time]()

// detach copies what v shares with the value that it was assigned from.
func detach(v reflect.Value) {
	switch v.Kind() {
	case reflect.Pointer:
		if !v.IsNil() {
			v.Set(copied(v.Elem()).Addr())
		}
	case reflect.Struct:
		if v.Type() == timeType {
			if t := v.Addr().Interface().(*time.Time); !t.IsZero() {
				*t = t.Truncate(time.Millisecond).UTC()
			}
			return
		}
		for _, i := range sharing(v.Type()) {
			detach(v.Field(i))
		}
	case reflect.Slice:
		if v.Len() == 0 {
			v.SetZero()
			return
		}
		next := reflect.MakeSlice(v.Type(), v.Len(), v.Len())
		reflect.Copy(next, v)
		v.Set(next)
		if shares(v.Type().Elem()) {
			for i := range v.Len() {
				detach(v.Index(i))
			}
		}
	case reflect.Map:
		if v.Len() == 0 {
			v.SetZero()
			return
		}
		next := reflect.MakeMapWithSize(v.Type(), v.Len())
		for it := v.MapRange(); it.Next(); {
			next.SetMapIndex(it.Key(), copied(it.Value()))
		}
		v.Set(next)
	}
}

func copied(v reflect.Value) reflect.Value {
	next := reflect.New(v.Type()).Elem()
	next.Set(v)
	detach(next)
	return next
}

// fields has the result of sharing for each type.
var fields sync.Map

// sharing returns the indexes of the fields of a struct that detach may change.
func sharing(t reflect.Type) []int {
	if have, ok := fields.Load(t); ok {
		return have.([]int)
	}
	var out []int
	for i := range t.NumField() {
		if shares(t.Field(i).Type) {
			out = append(out, i)
		}
	}
	fields.Store(t, out)
	return out
}

// shares reports whether detach may change a value of the type.
func shares(t reflect.Type) bool {
	switch t.Kind() {
	case reflect.Pointer, reflect.Slice, reflect.Map:
		return true
	case reflect.Struct:
		return t == timeType || len(sharing(t)) > 0
	}
	return false
}
