package dev.samsa.kafka;

class SecondFork extends ForkScenario {}
