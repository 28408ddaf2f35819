// Package manytenants tests what concurrent changes of many tenants cost on MongoDB, from the cards to the rules' results.
package manytenants
