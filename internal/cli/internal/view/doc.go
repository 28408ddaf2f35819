// Package view defines how cards, launches and the other objects of the API look in tables and in detail.
package view
