#include "textflag.h"

// The other half stays in R8 to R11. SI points to a half, of which CX are left, and DI to its count.

#define DIFFER(offset, OTHER, BITS) MOVQ offset(SI), BITS; XORQ OTHER, BITS; POPCNTQ BITS, BITS

// func differAllPOPCNT(counts []uint16, halves []half, other *half)
TEXT ·differAllPOPCNT(SB), NOSPLIT, $0-56
	MOVQ  counts_base+0(FP), DI
	MOVQ  halves_base+24(FP), SI
	MOVQ  halves_len+32(FP), CX
	MOVQ  other+48(FP), AX
	MOVQ  (AX), R8
	MOVQ  8(AX), R9
	MOVQ  16(AX), R10
	MOVQ  24(AX), R11
	TESTQ CX, CX
	JZ    done

next:
	PREFETCHT0 2048(SI)
	DIFFER(0, R8, AX)
	DIFFER(8, R9, BX)
	DIFFER(16, R10, DX)
	DIFFER(24, R11, R12)
	ADDQ       BX, AX
	ADDQ       R12, DX
	ADDQ       DX, AX
	MOVW       AX, (DI)
	ADDQ       $32, SI
	ADDQ       $2, DI
	DECQ       CX
	JNZ        next

done:
	RET
