// What screens are made of. Code of the first script imports the single files instead, so that it gets no more than it needs.
export * from './Avatar';
export * from './Button';
export * from './Dialog';
export * from './fields';
export * from './Icon';
export * from './load';
export * from './Menu';
export * from './toast';
