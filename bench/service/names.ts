/**
 * The settings and the systems of the suite service by name, in the order of a round.
 */

const settings = ['local', 'delayed', 'busy'] as const;
const systems = ['lockmesh-3', 'redis', 'redlock-3', 'floor-two'] as const;

export type Setting = (typeof settings)[number];
export type ServiceSystem = (typeof systems)[number];

export const serviceSettings: readonly Setting[] = settings;
export const serviceSystems: readonly ServiceSystem[] = systems;
