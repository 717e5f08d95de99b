import 'global-jsdom/register';
