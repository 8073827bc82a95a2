import { describe, expect, it } from 'vitest';
import {
  chooseAdvertiseAddress,
  isUnreachableForPeers,
  resolveAdvertised,
  type AdvertiseInput,
  type InterfaceAddress,
} from './advertise.ts';

const at = (name: string, address: string, prefixBits = 24, isInternal = false): InterfaceAddress => ({
  name,
  address,
  prefixBits,
  isInternal,
});
const choose = (more: Partial<AdvertiseInput>): string | undefined =>
  chooseAdvertiseAddress({
    explicit: '',
    bound: ['0.0.0.0:9094'],
    sources: [],
    allowsPublic: false,
    interfaces: [],
    defaultInterface: '',
    ...more,
  });

describe('an advertised host name', () => {
  it('is resolved as soon as it exists', async () => {
    const answers = [
      Promise.reject(new Error('no such name')),
      Promise.resolve([]),
      Promise.resolve(['10.0.0.7']),
    ];
    const resolver = { resolve: () => answers.shift() ?? Promise.reject(new Error('asked too often')) };
    expect(await resolveAdvertised('am-0.example:9094', resolver, 5_000)).toEqual({
      explicit: '10.0.0.7:9094',
      advertiseName: 'am-0.example:9094',
    });
    expect(await resolveAdvertised('10.0.0.7:1', resolver, 0)).toEqual({
      explicit: '10.0.0.7:1',
      advertiseName: '',
    });
  });

  it('is named in the error when it cannot be resolved', async () => {
    const resolver = { resolve: () => Promise.reject(new Error('ENOTFOUND')) };
    await expect(resolveAdvertised('am-0.example:9094', resolver, 0)).rejects.toThrow(
      '--cluster.advertise-address: cannot resolve am-0.example (ENOTFOUND)',
    );
  });
});

describe('the advertised address', () => {
  it('is the configured one, with the listen port if it has none', () => {
    expect(choose({ explicit: '192.0.2.7:99' })).toBe('192.0.2.7:99');
    expect(choose({ explicit: '[2001:db8::1]:99' })).toBe('[2001:db8::1]:99');
    expect(choose({ explicit: '192.0.2.7:0' })).toBe('192.0.2.7:9094');
    expect(() => choose({ explicit: ':9094' })).toThrow(
      '--cluster.advertise-address: ":9094" must be host:port, with a name or an IP address',
    );
  });

  it('is the listen address if that is a single address', () => {
    expect(choose({ bound: ['127.0.0.1:9094'] })).toBe('127.0.0.1:9094');
  });

  it.each(['0.0.0.0:9094', '[::]:9094', ':9094'])(
    'is a private address of this machine when it listens on all addresses (%s)',
    (bound) => {
      const interfaces = [
        at('lo', '127.0.0.1', 8, true),
        at('eth0', '93.184.216.34'),
        at('eth1', '10.1.2.3'),
      ];
      expect(choose({ bound: [bound], interfaces })).toBe('10.1.2.3:9094');
    },
  );

  it.each([
    ['10.0.0.1', true],
    ['172.15.0.1', false],
    ['172.16.0.1', true],
    ['172.31.0.1', true],
    ['172.32.0.1', false],
    ['192.168.1.1', true],
    ['100.63.0.1', false],
    ['100.64.0.1', true],
    ['100.127.0.1', true],
    ['100.128.0.1', false],
    ['169.254.1.1', false],
    ['93.184.216.34', false],
    ['fd00::1', true],
    ['fe80::1', false],
    ['198.17.255.1', false],
    ['198.18.0.1', true],
    ['198.19.255.1', true],
    ['198.20.0.1', false],
    ['192.0.0.2', true],
    ['203.0.113.5', true],
    ['240.10.0.1', true],
    ['2001:db8::1', true],
    ['2a01:4f8::1', false],
  ])('treats %s as private: %s', (address, isPrivate) => {
    expect(choose({ interfaces: [at('eth0', address)] }) !== undefined).toBe(isPrivate);
  });

  it('prefers the interface of the default route, then IPv4, then the smaller network', () => {
    const interfaces = [at('a', '10.0.0.1', 8), at('b', '10.2.0.1', 24), at('c', 'fd00::1', 64)];
    expect(choose({ interfaces })).toBe('10.2.0.1:9094');
    expect(choose({ interfaces, defaultInterface: 'c' })).toBe('[fd00::1]:9094');
  });

  it('is the source address towards the peers, unless that is a loopback address', () => {
    const machine = {
      interfaces: [at('eth0', '10.0.1.5'), at('eth1', '172.18.0.3')],
      defaultInterface: 'eth1',
    };
    expect(choose({ ...machine, sources: ['127.0.0.1', '10.0.1.5'] })).toBe('10.0.1.5:9094');
    expect(choose({ ...machine, sources: ['127.0.0.1'] })).toBe('172.18.0.3:9094');
  });

  it('is the one of several listen addresses that faces the peers, or the first that others can reach', () => {
    const bound = ['127.0.0.1:1', '10.0.0.1:2', '[fd00::1]:3'];
    expect(choose({ bound, sources: ['fd00::1'] })).toBe('[fd00::1]:3');
    expect(choose({ bound })).toBe('10.0.0.1:2');
  });

  it('is only a public address if that is allowed', () => {
    const interfaces = [at('eth0', '93.184.216.34')];
    expect(choose({ interfaces, allowsPublic: true })).toBe('93.184.216.34:9094');
    expect(choose({ interfaces, sources: ['93.184.216.34'] })).toBeUndefined();
  });

  it('is reported as unreachable if it is a loopback address and peers are on other machines', () => {
    const peers = ['127.0.0.1:9094', '[::1]:9094', 'localhost:9094'];
    for (const own of ['127.0.0.1:1', '127.9.9.9:1', '[::1]:1', '0.0.0.0:1']) {
      expect(isUnreachableForPeers(own, peers)).toBe(false);
      for (const peer of ['10.0.0.2:9094', '_cluster._tcp.example.com'])
        expect(isUnreachableForPeers(own, [...peers, peer])).toBe(true);
    }
    expect(isUnreachableForPeers('10.0.0.1:1', ['10.0.0.2:9094'])).toBe(false);
  });
});
