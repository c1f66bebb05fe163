// Package account finds out which account of this computer is at the other end of a connection on loopback.
package account
