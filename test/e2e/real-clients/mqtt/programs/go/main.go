// Runs the scenario in mqtt/clients.ts with both of paho's Go clients.
// Usage: sleeper PORT before|after
package main

import (
	"context"
	"encoding/json"
	"net"
	"os"

	five "github.com/eclipse/paho.golang/paho"
	three "github.com/eclipse/paho.mqtt.golang"
)

type said struct {
	Client  string `json:"client"`
	Present bool   `json:"present"`
	Payload string `json:"payload,omitempty"`
	Trace   string `json:"trace,omitempty"`
}

func main() {
	address, isBefore := "127.0.0.1:"+os.Args[1], os.Args[2] == "before"
	out := json.NewEncoder(os.Stdout)
	check(out.Encode(playThree("paho-go-3", address, isBefore)))
	check(out.Encode(playFive("paho-go-5", address, isBefore)))
}

func playThree(name, address string, isBefore bool) said {
	messages := make(chan three.Message, 10)
	options := three.NewClientOptions().AddBroker("tcp://" + address).SetClientID(name)
	options.SetCleanSession(false).SetProtocolVersion(4)
	options.SetDefaultPublishHandler(func(_ three.Client, message three.Message) { messages <- message })
	client := three.NewClient(options)
	connected := finished(client.Connect()).(*three.ConnectToken)
	defer client.Disconnect(1000)
	result := said{Client: name, Present: connected.SessionPresent()}
	if isBefore {
		finished(client.Subscribe("clients/"+name+"/cmd", 2, nil))
		finished(client.Publish("clients/"+name+"/up", 2, false, "hello"))
	} else {
		result.Payload = string((<-messages).Payload())
	}
	return result
}

func playFive(name, address string, isBefore bool) said {
	messages := make(chan *five.Publish, 10)
	take := func(received five.PublishReceived) (bool, error) {
		messages <- received.Packet
		return true, nil
	}
	background, hour := context.Background(), uint32(3600)
	client := five.NewClient(five.ClientConfig{
		Conn:              must(net.Dial("tcp", address)),
		OnPublishReceived: []func(five.PublishReceived) (bool, error){take},
	})
	session := &five.ConnectProperties{SessionExpiryInterval: &hour}
	connack := must(client.Connect(background, &five.Connect{ClientID: name, KeepAlive: 60, Properties: session}))
	result := said{Client: name, Present: connack.SessionPresent}
	if isBefore {
		wanted := []five.SubscribeOptions{{Topic: "clients/" + name + "/cmd", QoS: 2}}
		must(client.Subscribe(background, &five.Subscribe{Subscriptions: wanted}))
		own := &five.PublishProperties{User: five.UserProperties{{Key: "trace", Value: "up"}}}
		hello := &five.Publish{Topic: "clients/" + name + "/up", QoS: 2, Payload: []byte("hello"), Properties: own}
		must(client.Publish(background, hello))
	} else {
		message := <-messages
		result.Payload, result.Trace = string(message.Payload), message.Properties.User.Get("trace")
	}
	check(client.Disconnect(&five.Disconnect{}))
	return result
}

func finished(token three.Token) three.Token {
	token.Wait()
	check(token.Error())
	return token
}

func must[Value any](value Value, err error) Value {
	check(err)
	return value
}

func check(err error) {
	if err != nil {
		panic(err)
	}
}
