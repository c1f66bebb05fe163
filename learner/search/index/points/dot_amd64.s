#include "textflag.h"

// The sum of two products can be 2³¹, which fits in 32 bits only when it is negated. So the negated sums are widened,
// and subtracted from the totals in Y0 and Y1. Y4 stays 0.

// func dotAVX2(a, b []int16) int64
TEXT ·dotAVX2(SB), NOSPLIT, $0-56
	MOVQ  a_base+0(FP), SI
	MOVQ  a_len+8(FP), CX
	MOVQ  b_base+24(FP), DI
	VPXOR Y0, Y0, Y0
	VPXOR Y1, Y1, Y1
	VPXOR Y4, Y4, Y4

next:
	VMOVDQU      (SI), Y2
	VPMADDWD     (DI), Y2, Y2
	VPSUBD       Y2, Y4, Y2
	VEXTRACTI128 $1, Y2, X3
	VPMOVSXDQ    X2, Y2
	VPMOVSXDQ    X3, Y3
	VPSUBQ       Y2, Y0, Y0
	VPSUBQ       Y3, Y1, Y1
	ADDQ         $32, SI
	ADDQ         $32, DI
	SUBQ         $16, CX
	JNZ          next

	VPADDQ       Y1, Y0, Y0
	VEXTRACTI128 $1, Y0, X1
	VPADDQ       X1, X0, X0
	VPSRLDQ      $8, X0, X1
	VPADDQ       X1, X0, X0
	VMOVQ        X0, AX
	MOVQ         AX, ret+48(FP)
	VZEROUPPER
	RET
