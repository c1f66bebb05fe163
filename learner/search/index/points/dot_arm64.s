#include "textflag.h"

// Go's assembler lacks these instructions. Their arguments are the numbers of vector registers, with the result last.
// SMULL multiplies the four lower codes of two registers to 32 bits each, and SMULL2 the four upper ones.
// SADALP adds pairs of such products to two sums of 64 bits.
#define SMULL(m, n, d) WORD $(0x0E60C000 | (m)<<16 | (n)<<5 | (d))
#define SMULL2(m, n, d) WORD $(0x4E60C000 | (m)<<16 | (n)<<5 | (d))
#define SADALP(n, d) WORD $(0x4EA06800 | (n)<<5 | (d))

// The sums stay in V0 to V3. R0 and R1 point to the next codes, of which R2 are left.

// func dotNEON(a, b []int16) int64
TEXT ·dotNEON(SB), NOSPLIT, $0-56
	MOVD a_base+0(FP), R0
	MOVD b_base+24(FP), R1
	MOVD a_len+8(FP), R2
	VEOR V0.B16, V0.B16, V0.B16
	VEOR V1.B16, V1.B16, V1.B16
	VEOR V2.B16, V2.B16, V2.B16
	VEOR V3.B16, V3.B16, V3.B16

next:
	VLD1.P 32(R0), [V4.H8, V5.H8]
	VLD1.P 32(R1), [V6.H8, V7.H8]
	SMULL(6, 4, 16)
	SMULL2(6, 4, 17)
	SMULL(7, 5, 18)
	SMULL2(7, 5, 19)
	SADALP(16, 0)
	SADALP(17, 1)
	SADALP(18, 2)
	SADALP(19, 3)
	SUB    $16, R2
	CBNZ   R2, next

	VADD  V1.D2, V0.D2, V0.D2
	VADD  V3.D2, V2.D2, V2.D2
	VADD  V2.D2, V0.D2, V0.D2
	VADDP V0.D2, V0.D2, V0.D2
	VMOV  V0.D[0], R0
	MOVD  R0, ret+48(FP)
	RET
