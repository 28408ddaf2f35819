// Package rows has the operations on rows that all parts of the engine share: creating them, writing
// them conditionally, marking their lanes, and waking the rows that wait for them. It runs no loop, and
// knows none of the parts.
package rows
