/** Finds free ports. The implementation is in the service example, which ships without tests. */

export { freePorts } from '../../examples/service/free-ports.ts';
