package dev.samsa.kafka;

class FirstFork extends ForkScenario {}
