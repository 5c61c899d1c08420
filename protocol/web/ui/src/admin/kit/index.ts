// What the administrators' screens are made of: the mail page's kit, and some more.
import './admin.css';

export * from '../../kit';
export * from './api';
export * from './errors';
export * from './FileField';
export * from './forms';
export * from './linkTarget';
export * from './messages';
export * from './pieces';
export * from './role';
export * from './Table';
export * from './TestButton';
export * from './words';
