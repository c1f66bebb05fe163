#include "textflag.h"

// DI points to the rows, SI to the ids and DX to the values. BX counts features up to CX.

// ROW sets AX to the offset of the row of feature BX+k.
#define ROW(k) MOVL (4*k)(SI)(BX*4), AX; SHLQ $4, AX

#define SUM(k, X) ROW(k); VBROADCASTSS (4*k)(DX)(BX*4), X4; VMULPS (DI)(AX*1), X4, X4; VADDPS X4, X, X

// func sumAVX2(rows []row, ids []uint32, xs []float32) (sum row)
TEXT ·sumAVX2(SB), NOSPLIT, $0-88
	MOVQ   rows_base+0(FP), DI
	MOVQ   ids_base+24(FP), SI
	MOVQ   ids_len+32(FP), CX
	MOVQ   xs_base+48(FP), DX
	VXORPS X0, X0, X0
	VXORPS X1, X1, X1
	VXORPS X2, X2, X2
	VXORPS X3, X3, X3
	XORQ   BX, BX
	JMP    test

next:
	SUM(0, X0)
	SUM(1, X1)
	SUM(2, X2)
	SUM(3, X3)
	ADDQ $4, BX

test:
	CMPQ      BX, CX
	JLT       next
	VADDPS    X1, X0, X0
	VADDPS    X3, X2, X2
	VADDPS    X2, X0, X0
	VINSERTPS $0x09, X0, X0, X0 // clears the squares and the count
	LEAQ      sum+72(FP), AX
	VMOVUPS   X0, (AX)
	RET

#define FIRST(k, X) ROW(k); VMOVSS (DI)(AX*1), X
#define INSERT(k, lane, X) ROW(k); VINSERTPS $(lane<<4), (DI)(AX*1), X, X

// func ratesAVX2(rows []row, ids []uint32, xs, gains, rates []float32, p pace) float32
TEXT ·ratesAVX2(SB), NOSPLIT, $0-140
	MOVQ         rows_base+0(FP), DI
	MOVQ         ids_base+24(FP), SI
	MOVQ         ids_len+32(FP), CX
	MOVQ         xs_base+48(FP), DX
	MOVQ         gains_base+72(FP), R8
	MOVQ         rates_base+96(FP), R9
	VBROADCASTSS p_square+120(FP), Y10
	VBROADCASTSS p_fixed+124(FP), Y11
	VBROADCASTSS p_relative+128(FP), Y12
	VXORPS       Y0, Y0, Y0
	XORQ         BX, BX
	JMP          test

next:
	FIRST(0, X1)
	FIRST(4, X2)
	INSERT(1, 1, X1)
	INSERT(5, 1, X2)
	INSERT(2, 2, X1)
	INSERT(6, 2, X2)
	INSERT(3, 3, X1)
	INSERT(7, 3, X2)
	VINSERTF128 $1, X2, Y1, Y1
	VMOVUPS     (DX)(BX*4), Y3
	VMULPS      Y3, Y3, Y4
	VMULPS      Y4, Y10, Y5
	VMOVUPS     Y5, (R8)(BX*4)
	VADDPS      Y5, Y1, Y1
	VMULPS      Y4, Y12, Y4
	VADDPS      Y11, Y4, Y4
	VADDPS      Y4, Y1, Y1
	VSQRTPS     Y1, Y1
	VDIVPS      Y1, Y3, Y1
	VMOVUPS     Y1, (R9)(BX*4)
	VMULPS      Y3, Y1, Y1
	VADDPS      Y1, Y0, Y0
	ADDQ        $8, BX

test:
	CMPQ         BX, CX
	JLT          next
	VEXTRACTF128 $1, Y0, X1
	VADDPS       X1, X0, X0
	VMOVHLPS     X0, X0, X1
	VADDPS       X1, X0, X0
	VMOVSHDUP    X0, X1
	VADDSS       X1, X0, X0
	VMOVSS       X0, ret+136(FP)
	VZEROUPPER
	RET

// X0 is (0, step, lag, 0). The gain replaces the first element of its product with the rate.
#define MOVE(k) ROW(k); VBROADCASTSS (4*k)(R9)(BX*4), X1; VMULPS X0, X1, X1; VINSERTPS $0, (4*k)(R8)(BX*4), X1, X1; \
	VADDPS (DI)(AX*1), X1, X1; VMOVUPS X1, (DI)(AX*1)

// func moveAVX2(rows []row, ids []uint32, gains, rates []float32, step, lag float32)
TEXT ·moveAVX2(SB), NOSPLIT, $0-104
	MOVQ      rows_base+0(FP), DI
	MOVQ      ids_base+24(FP), SI
	MOVQ      ids_len+32(FP), CX
	MOVQ      gains_base+48(FP), R8
	MOVQ      rates_base+72(FP), R9
	VMOVSS    step+96(FP), X1
	VMOVSS    lag+100(FP), X2
	VINSERTPS $0x1d, X1, X1, X0
	VINSERTPS $0x20, X2, X0, X0
	XORQ      BX, BX
	JMP       test

next:
	MOVE(0)
	MOVE(1)
	MOVE(2)
	MOVE(3)
	ADDQ $4, BX

test:
	CMPQ BX, CX
	JLT  next
	RET

// RUN reads the run at SI: AX points to its cells, R8 is their number and Y0 the factor.
#define RUN MOVQ (SI), AX; LEAQ (DX)(AX*4), AX; MOVL 8(SI), R8; VBROADCASTSS 12(SI), Y0; ADDQ $16, SI; XORQ BX, BX

// AXPY adds Y0 times the numbers at FROM to those at TO.
#define AXPY(FROM, TO) VMULPS (FROM)(BX*4), Y0, Y1; VADDPS (TO)(BX*4), Y1, Y1; VMOVUPS Y1, (TO)(BX*4); ADDQ $8, BX; CMPQ BX, R8

// func gatherAVX2(sums, cells []float32, runs []run)
TEXT ·gatherAVX2(SB), NOSPLIT, $0-72
	MOVQ sums_base+0(FP), DI
	MOVQ cells_base+24(FP), DX
	MOVQ runs_base+48(FP), SI
	MOVQ runs_len+56(FP), CX
	JMP  test

next:
	RUN

more:
	AXPY(AX, DI)
	JLT more

test:
	DECQ CX
	JGE  next
	VZEROUPPER
	RET

// func scatterAVX2(steps, cells []float32, runs []run)
TEXT ·scatterAVX2(SB), NOSPLIT, $0-72
	MOVQ steps_base+0(FP), DI
	MOVQ cells_base+24(FP), DX
	MOVQ runs_base+48(FP), SI
	MOVQ runs_len+56(FP), CX
	JMP  test

next:
	RUN

more:
	AXPY(DI, AX)
	JLT more

test:
	DECQ CX
	JGE  next
	VZEROUPPER
	RET

// func productsAVX2(products []float32, factors *Factors, n int, scale float32)
TEXT ·productsAVX2(SB), NOSPLIT, $0-44
	MOVQ         products_base+0(FP), DI
	MOVQ         factors+24(FP), SI
	MOVQ         n+32(FP), CX
	VBROADCASTSS scale+40(FP), Y4
	XORQ         BX, BX
	JMP          test

next:
	VBROADCASTSS (SI)(BX*4), Y0
	VMULPS       Y4, Y0, Y0
	VMULPS       (SI), Y0, Y1
	VMULPS       32(SI), Y0, Y2
	VMULPS       64(SI), Y0, Y3
	VMOVUPS      Y1, (DI)
	VMOVUPS      Y2, 32(DI)
	VMOVUPS      Y3, 64(DI)
	LEAQ         (DI)(BX*4), DI
	INCQ         BX

test:
	CMPQ BX, CX
	JLT  next
	VZEROUPPER
	RET

// func prefetchSlots(slots []slot, hashes []uint64, spread uint64)
TEXT ·prefetchSlots(SB), NOSPLIT, $0-56
	MOVQ slots_base+0(FP), DI
	MOVQ slots_len+8(FP), DX
	MOVQ hashes_base+24(FP), SI
	MOVQ hashes_len+32(FP), CX
	DECQ DX
	JGE  test
	RET

next:
	MOVQ       spread+48(FP), AX
	IMULQ      (SI)(CX*8), AX
	SHRQ       $32, AX
	ANDQ       DX, AX
	LEAQ       (AX)(AX*2), AX
	PREFETCHT0 (DI)(AX*4)

test:
	DECQ CX
	JGE  next
	RET

// func prefetchRows(rows []row, ids []uint32)
TEXT ·prefetchRows(SB), NOSPLIT, $0-48
	MOVQ rows_base+0(FP), DI
	MOVQ ids_base+24(FP), SI
	MOVQ ids_len+32(FP), BX
	JMP  test

next:
	ROW(0)
	PREFETCHT0 (DI)(AX*1)

test:
	DECQ BX
	JGE  next
	RET
